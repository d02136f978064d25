package process_test

import (
	"flag"
	"io"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/herald-lb/herald/internal/process"
)

func parse(args ...string) (process.Flags, error) {
	var f process.Flags
	fs := flag.NewFlagSet("test", flag.ContinueOnError)
	fs.SetOutput(io.Discard)
	f.Register(fs)
	if err := process.Parse(fs, args); err != nil {
		return f, err
	}
	return f, f.Complete()
}

func TestDefaultsAreThoseOfMetalLB(t *testing.T) {
	t.Setenv("METALLB_NAMESPACE", "metallb-system")
	t.Setenv("METALLB_POD_NAME", "speaker-x")
	f, err := parse()
	if err != nil {
		t.Fatal(err)
	}
	if f.MetricsPort != 9120 || f.HealthPort != 17472 || f.LogLevel != "info" || f.LoadBalancerClass != "" ||
		f.Namespace != "metallb-system" || f.PodName != "speaker-x" || f.PprofAddress != "" {
		t.Errorf("flags: %+v", f)
	}
}

func TestAnEmptyValueMeansTheDefault(t *testing.T) {
	t.Setenv("METALLB_NAMESPACE", "metallb-system")
	want, err := parse()
	if err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{
		{"--port=", "-log-level=", "--namespace=", "--health-probe-port=", "--tls-min-version="},
		{"--port", "", "-log-level", "", "--namespace", "", "--health-probe-port", "", "--tls-min-version", ""},
	} {
		got, err := parse(args...)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q: flags %+v, error %v, want %+v", args, got, err, want)
		}
	}
	if got, err := parse("--pod-name", "--port=", "--port", "1"); err != nil || got.PodName != "--port=" || got.MetricsPort != 1 {
		t.Errorf("flags %+v, error %v", got, err)
	}
	if _, err := parse("--unknown="); err == nil {
		t.Error("an unknown flag without a value is accepted")
	}
}

func TestErrorsNameTheFlag(t *testing.T) {
	for _, tc := range []struct{ args, want string }{
		{"--port=70000", "--port"},
		{"--health-probe-port=-1", "--health-probe-port"},
		{"--tls-min-version=SSL3", "--tls-min-version"},
		{"--tls-cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "--tls-min-version=VersionTLS12"},
		{"--tls-min-version=VersionTLS12 --tls-cipher-suites=NONSENSE", "--tls-cipher-suites"},
		{"--tls-curve-preferences=X25519", "--tls-curve-preferences"},
	} {
		_, err := parse(append(strings.Fields(tc.args), "--namespace=x")...)
		if err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: error %v, want an error that contains %s", tc.args, err, tc.want)
		}
	}
	if _, err := parse("--namespace=x", "--tls-min-version=VersionTLS12",
		"--tls-cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "--tls-curve-preferences=29, 23"); err != nil {
		t.Errorf("valid TLS flags: %s", err)
	}
}

func TestKubeconfigIsPassedToControllerRuntime(t *testing.T) {
	t.Setenv("KUBECONFIG", "before")
	for _, step := range []struct{ flag, want string }{{"--kubeconfig=", "before"}, {"--kubeconfig=/etc/kubeconfig", "/etc/kubeconfig"}} {
		var f process.Flags
		fs := flag.NewFlagSet("", flag.ContinueOnError)
		f.Register(fs)
		if err := fs.Parse([]string{step.flag}); err != nil || os.Getenv("KUBECONFIG") != step.want {
			t.Errorf("%s: KUBECONFIG is %q, error %v", step.flag, os.Getenv("KUBECONFIG"), err)
		}
	}
}
