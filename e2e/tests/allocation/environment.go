// Package allocation tests the controller process alone, against a real API server and with the
// RBAC roles of the manifest. The tests check the objects that the API server stores and the
// requests that the controller sends.
package allocation

import (
	"context"
	"fmt"
	"os"
	"strings"

	authenticationv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/yaml"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// Environment is a lab without running nodes. Herald's manifest is applied, but without pods: the
// tests run the controller.
type Environment struct {
	Lab     *lab.Lab
	Client  kubernetes.Interface
	Dynamic dynamic.Interface
}

// NewEnvironment starts the lab and applies the manifest. root is the root directory of the repository.
func NewEnvironment(ctx context.Context, o lab.Options, root string) (*Environment, error) {
	o.Nodes, o.Light = 1, true
	l, err := lab.Up(ctx, o)
	if err != nil {
		return nil, err
	}
	// No test needs the node, and its processes would disturb measurements.
	if err := l.Kill(ctx, lab.NodeName(1)); err != nil {
		return nil, err
	}
	objects, err := dynamic.NewForConfig(l.RESTConfig())
	if err != nil {
		return nil, err
	}
	manifest, err := os.ReadFile(herald.Manifest(root))
	if err != nil {
		return nil, err
	}
	withoutPods, err := removePods(string(manifest))
	if err != nil {
		return nil, err
	}
	return &Environment{Lab: l, Client: l.Client(), Dynamic: objects}, l.Apply(ctx, withoutPods)
}

// Down removes the lab.
func (e *Environment) Down(ctx context.Context) error { return lab.Down(ctx, e.Lab.Name) }

// removePods returns the manifest without the DaemonSet and without the rules of the webhooks. The
// Deployment stays, with 0 replicas.
func removePods(manifest string) (string, error) {
	var kept []string
	for document := range strings.SplitSeq(manifest, "\n---\n") {
		var object map[string]any
		if err := yaml.Unmarshal([]byte(document), &object); err != nil {
			return "", fmt.Errorf("read the manifest: %w", err)
		}
		switch object["kind"] {
		case "DaemonSet":
			continue
		case "ValidatingWebhookConfiguration":
			for _, webhook := range object["webhooks"].([]any) {
				delete(webhook.(map[string]any), "rules") // the API server then calls no webhook
			}
		case "Deployment":
			object["spec"].(map[string]any)["replicas"] = 0
		}
		text, err := yaml.Marshal(object)
		if err != nil {
			return "", err
		}
		kept = append(kept, string(text))
	}
	return strings.Join(kept, "\n---\n"), nil
}

// Token returns a token of the service account "controller".
func (e *Environment) Token(ctx context.Context) (string, error) {
	day := int64(24 * 60 * 60)
	request := &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{ExpirationSeconds: &day}}
	token, err := e.Client.CoreV1().ServiceAccounts(herald.Namespace).CreateToken(ctx, "controller", request, metav1.CreateOptions{})
	if err != nil {
		return "", fmt.Errorf("request a token for the controller: %w", err)
	}
	return token.Status.Token, nil
}

// WriteKubeconfig writes a kubeconfig file for the service account "controller".
func (e *Environment) WriteKubeconfig(ctx context.Context, file string) error {
	token, err := e.Token(ctx)
	if err != nil {
		return err
	}
	admin := e.Lab.RESTConfig()
	return writeKubeconfig(file, &api.Cluster{Server: admin.Host, CertificateAuthorityData: admin.CAData}, token)
}

func writeKubeconfig(file string, server *api.Cluster, token string) error {
	config := api.NewConfig()
	config.Clusters["lab"] = server
	config.AuthInfos["controller"] = &api.AuthInfo{Token: token}
	config.Contexts["lab"] = &api.Context{Cluster: "lab", AuthInfo: "controller"}
	config.CurrentContext = "lab"
	return clientcmd.WriteToFile(*config, file)
}
