package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/client-go/transport/spdy"
	"k8s.io/streaming/pkg/httpstream"

	"github.com/herald-lb/herald/internal/diagnosis/connect"
)

const (
	// metricsTimeout limits the time to read the metrics of one pod.
	metricsTimeout = 15 * time.Second
	// tokenLifetime is the shortest token lifetime that the API server permits, in seconds.
	tokenLifetime = 600
)

// podReader uses the kubeconfig of the user to read logs and metrics of pods.
type podReader struct {
	flags *genericclioptions.ConfigFlags
}

func (r podReader) clients() (*rest.Config, *kubernetes.Clientset, error) {
	cfg, err := r.flags.ToRESTConfig()
	if err != nil {
		return nil, nil, err
	}
	clients, err := kubernetes.NewForConfig(cfg)
	return cfg, clients, err
}

func (r podReader) log(ctx context.Context, pod *corev1.Pod, options corev1.PodLogOptions) (string, error) {
	_, clients, err := r.clients()
	if err != nil {
		return "", err
	}
	text, err := clients.CoreV1().Pods(pod.Namespace).GetLogs(pod.Name, &options).DoRaw(ctx)
	return string(text), err
}

// metrics reads the metrics of a pod of Herald through a forwarded port. The request uses a token
// of the pod's service account, never the credentials of the user.
func (r podReader) metrics(ctx context.Context, pod *corev1.Pod) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, metricsTimeout)
	defer cancel()
	port, err := namedPort(pod, "metricshttps")
	if err != nil {
		return "", err
	}
	_, clients, err := r.clients()
	if err != nil {
		return "", err
	}
	request := &authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{ExpirationSeconds: new(int64(tokenLifetime))}}
	token, err := clients.CoreV1().ServiceAccounts(pod.Namespace).CreateToken(ctx, pod.Spec.ServiceAccountName, request, metav1.CreateOptions{})
	if err != nil {
		return "", fmt.Errorf("request a token for service account %s: %w", pod.Spec.ServiceAccountName, err)
	}
	local, err := r.forward(ctx, pod, port)
	if err != nil {
		return "", fmt.Errorf("forward a port to the pod: %w", err)
	}
	return getMetrics(ctx, local, token.Status.Token)
}

func namedPort(pod *corev1.Pod, name string) (int32, error) {
	for _, c := range pod.Spec.Containers {
		for _, p := range c.Ports {
			if p.Name == name {
				return p.ContainerPort, nil
			}
		}
	}
	return 0, errors.New("the pod has no port with the name " + name)
}

// forwardsIn returns the dialers of port-forwards to the pods of a namespace.
func (r podReader) forwardsIn(namespace string) connect.Pods {
	return func(name string) (httpstream.Dialer, error) {
		cfg, clients, err := r.clients()
		if err != nil {
			return nil, err
		}
		transport, upgrader, err := spdy.RoundTripperFor(cfg)
		if err != nil {
			return nil, err
		}
		pod := clients.CoreV1().RESTClient().Post().Resource("pods").Namespace(namespace).Name(name)
		url := pod.SubResource("portforward").URL()
		return spdy.NewDialerForStreaming(upgrader, &http.Client{Transport: transport}, http.MethodPost, url), nil
	}
}

// forward forwards a free port of this machine to a port of a pod until ctx ends. It returns the
// local port.
func (r podReader) forward(ctx context.Context, pod *corev1.Pod, port int32) (uint16, error) {
	dialer, err := r.forwardsIn(pod.Namespace)(pod.Name)
	if err != nil {
		return 0, err
	}
	ready, failed := make(chan struct{}), make(chan error, 1)
	forwarder, err := portforward.NewForStreaming(dialer, []string{fmt.Sprintf("0:%d", port)}, ctx.Done(), ready, io.Discard, io.Discard)
	if err != nil {
		return 0, err
	}
	go func() { failed <- forwarder.ForwardPorts() }()
	select {
	case <-ctx.Done():
		return 0, ctx.Err()
	case err := <-failed:
		return 0, err
	case <-ready:
	}
	ports, err := forwarder.GetPorts()
	if err != nil {
		return 0, err
	}
	return ports[0].Local, nil
}

// getMetrics does not verify the self-signed certificate of the pod. The API server and the kubelet
// have already authenticated the forwarded connection.
func getMetrics(ctx context.Context, port uint16, token string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("https://127.0.0.1:%d/metrics", port), http.NoBody)
	if err != nil {
		return "", err
	}
	request.Header.Set("Authorization", "Bearer "+token)
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return "", err
	}
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("status %d: %s", response.StatusCode, text)
	}
	return string(text), nil
}
