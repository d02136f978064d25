package process

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"strings"

	"github.com/herald-lb/herald/internal/process/logging"
)

// Flags are the common flags.
type Flags struct {
	// MetricsPort is the HTTPS port for metrics; 0 disables metrics.
	MetricsPort int
	Namespace   string
	LogLevel    string
	// LoadBalancerClass is the class of the Services to handle. An empty value selects the Services
	// without a class.
	LoadBalancerClass string
	// HealthPort is the port for /healthz and /readyz.
	HealthPort   int
	PprofAddress string
	// MetricsCertDir contains tls.crt and tls.key. If it is empty, a self-signed certificate is used.
	MetricsCertDir string
	PodName        string
	TLS            TLSFlags
}

// Register adds the flags to the set. The defaults come from the environment variables in MetalLB's
// manifests.
func (f *Flags) Register(fs *flag.FlagSet) {
	fs.IntVar(&f.MetricsPort, "port", 9120, "HTTPS port for metrics; 0 disables metrics")
	fs.StringVar(&f.Namespace, "namespace", os.Getenv("METALLB_NAMESPACE"), "namespace of the configuration (default: the namespace of the service account)")
	fs.StringVar(&f.LogLevel, "log-level", "info", "one of "+strings.Join(logging.Levels, ", "))
	fs.StringVar(&f.LoadBalancerClass, "lb-class", "", "handle only Services with this loadBalancerClass (default: only Services without a class)")
	fs.IntVar(&f.HealthPort, "health-probe-port", 17472, "port for /healthz and /readyz")
	fs.StringVar(&f.PprofAddress, "pprof-bind-address", "", "address of the profiling endpoint, for example 127.0.0.1:6060 (default: disabled)")
	fs.StringVar(&f.MetricsCertDir, "metrics-cert-dir", "", "directory with tls.crt and tls.key for the metrics endpoint (default: self-signed certificate)")
	fs.StringVar(&f.PodName, "pod-name", os.Getenv("METALLB_POD_NAME"), "name of this pod")
	fs.Func("kubeconfig", "kubeconfig `file`, to run outside of a cluster (default: KUBECONFIG, or the service account)", func(file string) error {
		if file == "" {
			return nil
		}
		return os.Setenv("KUBECONFIG", file) // controller-runtime reads this variable
	})
	f.TLS.register(fs)
}

// Parse parses arguments. An empty value, as in --port= or --port "", selects the default. Helm
// charts and scripts pass empty values for options that the user has not configured.
func Parse(fs *flag.FlagSet, args []string) error {
	err := fs.Parse(withoutEmpty(fs, args))
	if err == nil && fs.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q", fs.Arg(0))
	}
	return err
}

// withoutEmpty removes the flags with an empty value.
func withoutEmpty(fs *flag.FlagSet, args []string) (out []string) {
	for len(args) > 0 {
		length := 1
		name, value, hasValue := strings.Cut(args[0], "=")
		f := fs.Lookup(strings.TrimLeft(name, "-"))
		known := f != nil && strings.HasPrefix(name, "-")
		valueFollows := known && !hasValue && !isBool(f) && len(args) > 1
		if valueFollows {
			value = args[1]
			hasValue = true
			length = 2
		}
		isEmpty := known && hasValue && value == ""
		if !isEmpty {
			out = append(out, args[:length]...)
		}
		args = args[length:]
	}
	return out
}

// isBool reports whether a flag is boolean. Such a flag never takes the next argument as its value.
func isBool(f *flag.Flag) bool {
	b, ok := f.Value.(interface{ IsBoolFlag() bool })
	return ok && b.IsBoolFlag()
}

// Complete checks the flags and sets the default namespace.
func (f *Flags) Complete() error {
	for name, port := range map[string]int{"port": f.MetricsPort, "health-probe-port": f.HealthPort} {
		if port < 0 || port > 65535 {
			return fmt.Errorf("--%s: %d is not a valid port", name, port)
		}
	}
	if f.PodName == "" && IsSetButEmpty("METALLB_POD_NAME") {
		return errors.New("METALLB_POD_NAME is empty: want the name of this pod")
	}
	if f.Namespace == "" {
		ns, err := os.ReadFile("/var/run/secrets/kubernetes.io/serviceaccount/namespace")
		if err != nil {
			return fmt.Errorf("cannot read the service account's namespace; set --namespace or METALLB_NAMESPACE: %w", err)
		}
		f.Namespace = strings.TrimSpace(string(ns))
	}
	return f.TLS.check()
}

// IsSetButEmpty reports whether the pod's spec has a variable, but no value has arrived. Unlike a
// variable that is left out, that is no wish to turn a function off.
func IsSetButEmpty(variable string) bool {
	value, isSet := os.LookupEnv(variable)
	return isSet && value == ""
}
