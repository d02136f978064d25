//go:build e2e

package packaging

import (
	"context"
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
)

// tokenFile is the path at which a pod finds the token of its service account.
const tokenFile = "/var/run/secrets/kubernetes.io/serviceaccount/token"

// job is a scrape configuration of Prometheus.
// https://prometheus.io/docs/prometheus/latest/configuration/configuration/#scrape_config
type job struct {
	Name          string            `json:"job_name"`
	Scheme        string            `json:"scheme"`
	HonorLabels   bool              `json:"honor_labels"`
	Authorization map[string]string `json:"authorization"`
	TLSConfig     tlsConfig         `json:"tls_config"`
	Targets       []target          `json:"static_configs"`
}

type tlsConfig struct {
	InsecureSkipVerify bool `json:"insecure_skip_verify"`
}

type target struct {
	Addresses []string          `json:"targets"`
	Labels    map[string]string `json:"labels"`
}

// monitor is a ServiceMonitor or a PodMonitor. The test fails if a monitor has a field that is not
// listed here.
// https://prometheus-operator.dev/docs/api-reference/api/#monitoring.coreos.com/v1.ServiceMonitor
type monitor struct {
	metav1.TypeMeta `json:",inline"`
	Metadata        metav1.ObjectMeta `json:"metadata"`
	Spec            struct {
		JobLabel          string `json:"jobLabel"`
		NamespaceSelector struct {
			MatchNames []string `json:"matchNames"`
		} `json:"namespaceSelector"`
		Selector            metav1.LabelSelector `json:"selector"`
		Endpoints           []endpoint           `json:"endpoints"`
		PodMetricsEndpoints []endpoint           `json:"podMetricsEndpoints"`
	} `json:"spec"`
}

type endpoint struct {
	Port            string `json:"port"`
	Scheme          string `json:"scheme"`
	HonorLabels     bool   `json:"honorLabels"`
	BearerTokenFile string `json:"bearerTokenFile"`
	Authorization   *struct {
		Credentials corev1.SecretKeySelector `json:"credentials"`
	} `json:"authorization"`
	TLSConfig struct {
		InsecureSkipVerify bool `json:"insecureSkipVerify"`
	} `json:"tlsConfig"`
}

// operator stands in for the Prometheus operator. It also does the Kubernetes service discovery,
// because Debian's Prometheus lacks that feature. It converts monitors to jobs, and finds their
// targets with the permissions of Prometheus' service account.
type operator struct {
	*installation
	token  string // of the service account
	client kubernetes.Interface
}

func newOperator(ctx context.Context, t *testing.T, i *installation, account string) operator {
	t.Helper()
	token := serviceAccountToken(ctx, t, i, account)
	config := rest.AnonymousClientConfig(i.RESTConfig())
	config.BearerToken = token
	return operator{i, token, must.Get(kubernetes.NewForConfig(config))(t)}
}

// jobs returns the jobs for all monitors in Herald's namespace.
func (o operator) jobs(ctx context.Context, t *testing.T) (all []job) {
	t.Helper()
	text := o.kubectl(ctx, t, "get", "servicemonitors,podmonitors", "--namespace", herald.Namespace, "--output", "json")
	var list struct {
		metav1.TypeMeta `json:",inline"`
		Metadata        metav1.ListMeta `json:"metadata"`
		Items           []monitor       `json:"items"`
	}
	must.Succeed(t, yaml.UnmarshalStrict([]byte(text), &list))
	for _, m := range list.Items {
		name := fmt.Sprintf("%s/%s", m.Kind, m.Metadata.Name)
		for _, e := range m.Spec.Endpoints {
			all = append(all, o.job(ctx, t, name, e, o.endpoints(ctx, t, m, e.Port)))
		}
		for _, e := range m.Spec.PodMetricsEndpoints {
			all = append(all, o.job(ctx, t, name, e, o.pods(ctx, t, m, e.Port)))
		}
	}
	return all
}

func (o operator) job(ctx context.Context, t *testing.T, name string, e endpoint, targets []target) job {
	t.Helper()
	j := job{Name: name, Scheme: e.Scheme, HonorLabels: e.HonorLabels, TLSConfig: tlsConfig(e.TLSConfig), Targets: targets}
	switch {
	case e.Authorization != nil:
		// The operator reads this Secret. Prometheus does not need access to it.
		secret := must.Get(o.Client().CoreV1().Secrets(herald.Namespace).Get(ctx, e.Authorization.Credentials.Name, metav1.GetOptions{}))(t)
		j.Authorization = map[string]string{"credentials": string(secret.Data[e.Authorization.Credentials.Key])}
	case e.BearerTokenFile == tokenFile:
		j.Authorization = map[string]string{"credentials": o.token}
	default:
		t.Fatalf("%s has no token for Prometheus: %+v", name, e)
	}
	return j
}

// endpoints finds the Services that a ServiceMonitor selects, and returns their endpoints for the
// named port.
func (o operator) endpoints(ctx context.Context, t *testing.T, m monitor, port string) (found []target) {
	t.Helper()
	for _, namespace := range m.Spec.NamespaceSelector.MatchNames {
		services := must.Get(o.client.CoreV1().Services(namespace).List(ctx, metav1.ListOptions{LabelSelector: metav1.FormatLabelSelector(&m.Spec.Selector)}))(t)
		for _, service := range services.Items {
			slices := must.Get(o.client.DiscoveryV1().EndpointSlices(namespace).List(ctx, metav1.ListOptions{LabelSelector: discoveryv1.LabelServiceName + "=" + service.Name}))(t)
			for _, slice := range slices.Items {
				found = append(found, endpointsOf(service, m.Spec.JobLabel, slice, port)...)
			}
		}
	}
	return found
}

func endpointsOf(service corev1.Service, jobLabel string, slice discoveryv1.EndpointSlice, port string) (found []target) {
	for _, p := range slice.Ports {
		if *p.Name != port {
			continue
		}
		for _, e := range slice.Endpoints {
			found = append(found, target{
				Addresses: []string{fmt.Sprintf("%s:%d", e.Addresses[0], *p.Port)},
				Labels: map[string]string{
					"job": service.Labels[jobLabel], "namespace": service.Namespace, "service": service.Name, "pod": e.TargetRef.Name, "endpoint": port,
				},
			})
		}
	}
	return found
}

// pods returns the pods that a PodMonitor selects and that have the named port.
func (o operator) pods(ctx context.Context, t *testing.T, m monitor, port string) (found []target) {
	t.Helper()
	for _, namespace := range m.Spec.NamespaceSelector.MatchNames {
		pods := must.Get(o.client.CoreV1().Pods(namespace).List(ctx, metav1.ListOptions{LabelSelector: metav1.FormatLabelSelector(&m.Spec.Selector)}))(t)
		for _, pod := range pods.Items {
			for _, container := range pod.Spec.Containers {
				for _, p := range container.Ports {
					if p.Name != port {
						continue
					}
					found = append(found, target{
						Addresses: []string{fmt.Sprintf("%s:%d", pod.Status.PodIP, p.ContainerPort)},
						Labels: map[string]string{
							"job": pod.Labels[m.Spec.JobLabel], "namespace": namespace, "pod": pod.Name, "container": container.Name, "endpoint": port,
						},
					})
				}
			}
		}
	}
	return found
}
