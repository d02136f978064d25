package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	_ "k8s.io/client-go/plugin/pkg/client/auth/oidc" // as in kubectl
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// cluster is the cluster of a context in the user's kubeconfig.
type cluster struct {
	context, version string
	client           kubernetes.Interface
	dynamic          dynamic.Interface
	// timeout limits how long a step may make no progress.
	timeout time.Duration
	// migrates means that the user has asked for a migration, and that MetalLB is installed.
	migrates bool
}

// connect prints the context, and checks that its API server answers.
func connect(ctx context.Context, s settings) (*cluster, error) {
	name, config, err := loadContext(s.context)
	if err != nil {
		return nil, err
	}
	say("Context %q, API server %s", name, config.Host)
	config.QPS, config.Timeout = -1, 30*time.Second
	config.WarningHandler = rest.NewWarningWriter(os.Stderr, rest.WarningWriterOptions{Deduplicate: true})
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil, problem{fmt.Sprintf("context %q is not valid: %v", name, err), kubeconfigRemedy}
	}
	c := &cluster{context: name, client: client, timeout: s.timeout}
	if c.dynamic, err = dynamic.NewForConfig(config); err != nil {
		return nil, err
	}
	server, err := client.ServerVersionWithContext(ctx)
	if err != nil {
		return nil, c.explain("connect to the cluster", err)
	}
	c.version = server.GitVersion
	return c, nil
}

const kubeconfigRemedy = `Set KUBECONFIG to the kubeconfig file of your cluster, or add CONTEXT=NAME to choose another context.
To try Herald without a cluster, run "make demo".`

func loadContext(name string) (string, *rest.Config, error) {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	files := strings.Join(rules.GetLoadingPrecedence(), ", ")
	kubeconfig, err := rules.Load()
	if err != nil {
		return "", nil, problem{"cannot read the kubeconfig: " + oneLine(err.Error()), kubeconfigRemedy}
	}
	if name == "" {
		name = kubeconfig.CurrentContext
	}
	switch names := strings.Join(slices.Sorted(maps.Keys(kubeconfig.Contexts)), ", "); {
	case names == "":
		return "", nil, problem{"no cluster: found no context in " + files, kubeconfigRemedy}
	case kubeconfig.Contexts[name] == nil:
		return "", nil, problem{fmt.Sprintf("no cluster: found no context %q in %s", name, files), "Add CONTEXT=NAME with one of these names: " + names}
	}
	config, err := clientcmd.NewNonInteractiveClientConfig(*kubeconfig, name, &clientcmd.ConfigOverrides{}, rules).ClientConfig()
	if err != nil {
		return "", nil, problem{fmt.Sprintf("context %q is not valid: %v", name, err), kubeconfigRemedy}
	}
	return name, config, nil
}

const permissionRemedy = "Herald has CRDs and ClusterRoles, so you need the role cluster-admin. Add CONTEXT=NAME to choose a context with this role."

// explain adds a remedy to the error of a request. It returns err itself if that is nil or has a
// remedy.
func (c *cluster) explain(action string, err error) error {
	if err == nil || errors.As(err, new(problem)) {
		return err
	}
	p := problem{what: fmt.Sprintf("cannot %s in context %q: %s", action, c.context, oneLine(err.Error()))}
	switch {
	case apierrors.IsUnauthorized(err):
		p.remedy = "The cluster does not accept the credentials of this context. Log in again, or get a new kubeconfig file."
	case apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause):
		p.remedy = "Wait until the namespace " + namespace + " is gone, and run the command again."
	case apierrors.IsForbidden(err):
		p.remedy = permissionRemedy + "\nIf you have this role, a policy of the cluster refuses the request."
	case errors.As(err, new(*apierrors.StatusError)):
		p.remedy = "Correct the cause, and run the command again. It continues where it stopped."
	default:
		p.remedy = "Check that the cluster runs, and that this machine reaches it. If it is the wrong cluster, set KUBECONFIG or add CONTEXT=NAME."
	}
	return p
}

// oldestKubernetes is the first version that supports the CEL rules of the CRDs.
var oldestKubernetes = version.MajorMinor(1, 31)

func checkKubernetesVersion(text string) error {
	if v, err := version.ParseGeneric(text); err == nil && v.LessThan(oldestKubernetes) {
		return problem{fmt.Sprintf("the cluster runs Kubernetes %s, and Herald needs %s or newer", text, oldestKubernetes), "Upgrade the cluster first."}
	}
	return nil
}

// platforms returns the platforms of all Linux nodes, including those that are down.
func (c *cluster) platforms(ctx context.Context) ([]v1.Platform, error) {
	nodes, err := c.nodes(ctx)
	if err != nil {
		return nil, err
	}
	return platformsOf(nodes)
}

func (c *cluster) nodes(ctx context.Context) ([]corev1.Node, error) {
	nodes, err := c.client.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, c.explain("list the nodes", err)
	}
	return nodes.Items, nil
}

func platformsOf(nodes []corev1.Node) ([]v1.Platform, error) {
	var names []string
	for _, node := range nodes {
		if info := node.Status.NodeInfo; info.OperatingSystem == "linux" {
			names = append(names, "linux/"+info.Architecture)
		}
	}
	if names == nil {
		return nil, problem{"the cluster has no Linux node", "Add a node, and run the command again."}
	}
	return parsePlatforms(names)
}

func (c *cluster) resource(object *unstructured.Unstructured) dynamic.ResourceInterface {
	return c.dynamic.Resource(resourceOf(object)).Namespace(object.GetNamespace())
}
