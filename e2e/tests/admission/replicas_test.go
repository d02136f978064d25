//go:build e2e

package admission

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

const (
	webhookConfiguration = "metallb-webhook-configuration"
	secretName           = "metallb-webhook-cert"
)

// caBundle returns the caBundle that all webhooks share, or nil while their caBundles differ.
func caBundle(ctx context.Context, t *testing.T) []byte {
	t.Helper()
	configuration, err := cluster.Client().AdmissionregistrationV1().ValidatingWebhookConfigurations().Get(ctx, webhookConfiguration, metav1.GetOptions{})
	must.Succeed(t, err)
	for _, w := range configuration.Webhooks {
		if !bytes.Equal(w.ClientConfig.CABundle, configuration.Webhooks[0].ClientConfig.CABundle) {
			return nil
		}
	}
	return configuration.Webhooks[0].ClientConfig.CABundle
}

// callWebhook sends an AdmissionReview to a pod, as the API server does, and returns the answer. It
// trusts only the given CA certificates.
func callWebhook(ctx context.Context, pod corev1.Pod, ca []byte) (string, error) {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	transport := &http.Transport{
		DialContext:     cluster.DialFrom(lab.Control),
		TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: "metallb-webhook-service.metallb-system.svc"},
	}
	defer transport.CloseIdleConnections()
	const review = `{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","request":{"uid":"u","operation":"CREATE","namespace":"default","object":{}}}`
	url := "https://" + net.JoinHostPort(pod.Status.PodIP, "9443") + "/validate-metallb-io-v1beta1-community"
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(review))
	if err != nil {
		return "", err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := transport.RoundTrip(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	return string(answer), err
}

// awaitReplicas waits until both replicas answer with a certificate signed by the given CA.
func awaitReplicas(ctx context.Context, t *testing.T, ca []byte) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, "both replicas to answer", func(ctx context.Context) error {
		pods, err := herald.Pods(ctx, cluster, "controller")
		if err != nil || len(pods) != 2 {
			return errors.Join(err, fmt.Errorf("%d pods", len(pods)))
		}
		for _, pod := range pods {
			answer, err := callWebhook(ctx, pod, ca)
			if err != nil || !strings.Contains(answer, "resource must be created in metallb-system namespace") {
				return errors.Join(err, fmt.Errorf("%s answered %q", pod.Name, answer))
			}
		}
		return nil
	}))
}

func TestCertificates(t *testing.T) {
	ctx := testContext(t)
	t.Run("the leader and the standby replica serve the webhook", func(t *testing.T) {
		awaitReplicas(ctx, t, caBundle(ctx, t))
	})

	t.Run("a deleted Secret is replaced", func(t *testing.T) {
		before := caBundle(ctx, t)
		must.Succeed(t, cluster.Client().CoreV1().Secrets(herald.Namespace).Delete(ctx, secretName, metav1.DeleteOptions{}))
		after := awaitBundle(ctx, t, func(b []byte) bool { return !bytes.Equal(b, before) })
		awaitReplicas(ctx, t, after)
		awaitDenial(ctx, t, "create", overlapping, overlaps)
	})

	t.Run("an invalid certificate is replaced", func(t *testing.T) {
		secrets := cluster.Client().CoreV1().Secrets(herald.Namespace)
		secret, err := secrets.Get(ctx, secretName, metav1.GetOptions{})
		must.Succeed(t, err)
		previousCA := secret.Data["ca.crt"]
		secret.Data["tls.crt"] = []byte("invalid")
		_, err = secrets.Update(ctx, secret, metav1.UpdateOptions{})
		must.Succeed(t, err)
		must.Succeed(t, herald.Await(ctx, "a new certificate", func(ctx context.Context) error {
			now, err := secrets.Get(ctx, secretName, metav1.GetOptions{})
			if err == nil && !bytes.HasPrefix(now.Data["tls.crt"], []byte("-----BEGIN CERTIFICATE")) {
				err = fmt.Errorf("tls.crt is %q", now.Data["tls.crt"])
			}
			return err
		}))
		after := awaitBundle(ctx, t, func(b []byte) bool { return !bytes.Equal(b, previousCA) })
		if !bytes.HasSuffix(after, previousCA) {
			t.Error("the caBundle lacks the previous CA, although a replica may still serve a certificate signed by that CA")
		}
		awaitReplicas(ctx, t, after)
		awaitDenial(ctx, t, "create", overlapping, overlaps)
	})

	t.Run("applying the manifest again does not change the caBundles", func(t *testing.T) {
		before := caBundle(ctx, t)
		version := configurationVersion(ctx, t)
		must.Succeed(t, cluster.ApplyFile(ctx, herald.Manifest(root)))
		if now := configurationVersion(ctx, t); now != version {
			t.Errorf("the webhook configuration was changed from version %s to %s", version, now)
		}
		output, err := run(cluster.Kubectl(ctx, "apply", "--server-side", "--field-manager=gitops", "-f", herald.Manifest(root)), "")
		if err != nil {
			t.Fatalf("kubectl apply --server-side: %s", output)
		}
		if !bytes.Equal(caBundle(ctx, t), before) {
			t.Error("the caBundles changed")
		}
	})

	t.Run("a deleted caBundle is restored", func(t *testing.T) {
		before := caBundle(ctx, t)
		remove := `[{"op": "remove", "path": "/webhooks/0/clientConfig/caBundle"}]`
		output, err := run(cluster.Kubectl(ctx, "patch", "validatingwebhookconfiguration", webhookConfiguration, "--type=json", "--patch", remove), "")
		if err != nil {
			t.Fatalf("kubectl patch: %s", output)
		}
		awaitBundle(ctx, t, func(b []byte) bool { return bytes.Equal(b, before) })
	})

	t.Run("an event names a program that keeps changing the caBundle", func(t *testing.T) {
		before := caBundle(ctx, t)
		change := `[{"op": "replace", "path": "/webhooks/0/clientConfig/caBundle", "value": "b3RoZXI="}]`
		const want = `the field manager "gitops" keeps changing this object; Herald restores it at most once every 30s`
		must.Succeed(t, herald.Await(ctx, "the event", func(ctx context.Context) error {
			if bytes.Equal(caBundle(ctx, t), before) {
				output, err := run(cluster.Kubectl(ctx, "patch", "validatingwebhookconfiguration", webhookConfiguration, "--type=json", "--field-manager=gitops", "--patch", change), "")
				if err != nil {
					return fmt.Errorf("kubectl patch: %s", output)
				}
			}
			events, err := cluster.Client().CoreV1().Events(metav1.NamespaceDefault).List(ctx, metav1.ListOptions{FieldSelector: "reason=statusContested"})
			if err == nil && !slices.ContainsFunc(events.Items, func(e corev1.Event) bool { return e.InvolvedObject.Name == webhookConfiguration && e.Message == want }) {
				err = fmt.Errorf("%d other events", len(events.Items))
			}
			return err
		}))
		awaitBundle(ctx, t, func(b []byte) bool { return bytes.Equal(b, before) })
	})

	// GitOps tools keep comparing the objects with their manifests while Herald runs.
	t.Run("no object differs from its manifest after certificates and caBundles were replaced", func(t *testing.T) {
		for _, flags := range [][]string{
			{"--filename=" + herald.Manifest(root)},
			{"--filename=" + herald.Manifest(root), "--server-side", "--field-manager=gitops"},
			{"--filename=testdata/configuration.yaml"},
		} {
			if output, err := run(cluster.Kubectl(ctx, append([]string{"diff"}, flags...)...), ""); err != nil {
				t.Errorf("kubectl diff %s: %v\n%s", strings.Join(flags, " "), err, output)
			}
		}
	})
}

// awaitBundle waits until the function "wanted" accepts the caBundle, and returns that caBundle.
func awaitBundle(ctx context.Context, t *testing.T, wanted func([]byte) bool) (now []byte) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, "the caBundle", func(ctx context.Context) error {
		if now = caBundle(ctx, t); !wanted(now) {
			return fmt.Errorf("caBundle %.60q", now)
		}
		return nil
	}))
	return now
}

func configurationVersion(ctx context.Context, t *testing.T) string {
	t.Helper()
	configuration, err := cluster.Client().AdmissionregistrationV1().ValidatingWebhookConfigurations().Get(ctx, webhookConfiguration, metav1.GetOptions{})
	must.Succeed(t, err)
	return configuration.ResourceVersion
}

func TestScaling(t *testing.T) {
	ctx := testContext(t)
	t.Cleanup(func() { scale(context.WithoutCancel(ctx), t, 2) })

	t.Run("to one replica, which leads and serves the webhook", func(t *testing.T) {
		scale(ctx, t, 1)
		must.Succeed(t, awaitWebhook(ctx))
		awaitDenial(ctx, t, "create", overlapping, overlaps)
		pods, err := herald.Pods(ctx, cluster, "controller")
		must.Succeed(t, err)
		must.Succeed(t, herald.Await(ctx, "the remaining replica to lead", func(ctx context.Context) error {
			lease, err := cluster.Client().CoordinationV1().Leases(herald.Namespace).Get(ctx, "metallb-controller", metav1.GetOptions{})
			if err == nil && *lease.Spec.HolderIdentity != pods[0].Name {
				err = fmt.Errorf("%s leads", *lease.Spec.HolderIdentity)
			}
			return err
		}))
	})

	t.Run("to zero replicas: changes are accepted, and problems are reported later", func(t *testing.T) {
		scale(ctx, t, 0)
		output, err := kubectl(ctx, overlapping, "create")
		if err != nil {
			t.Fatalf("kubectl printed %q, want the change accepted", output)
		}
		scale(ctx, t, 2)
		awaitState(ctx, t, "Invalid", overlaps)
		must.Succeed(t, herald.Await(ctx, "an event for the object", func(ctx context.Context) error {
			events, err := cluster.Client().CoreV1().Events(herald.Namespace).List(ctx, metav1.ListOptions{FieldSelector: "involvedObject.name=overlapping"})
			if err != nil || len(events.Items) == 0 || !strings.Contains(events.Items[0].Message, overlaps) {
				return errors.Join(err, fmt.Errorf("events %v", events))
			}
			return nil
		}))
		output, err = kubectl(ctx, overlapping, "delete")
		if err != nil {
			t.Errorf("the invalid object cannot be deleted: %s", output)
		}
		awaitState(ctx, t, "Valid", "")
	})
}

// scale sets the number of replicas, and waits until exactly that many pods exist and are ready.
func scale(ctx context.Context, t *testing.T, replicas int) {
	t.Helper()
	output, err := run(cluster.Kubectl(ctx, "scale", "--namespace", herald.Namespace, "deployment/controller", fmt.Sprintf("--replicas=%d", replicas)), "")
	if err != nil {
		t.Fatalf("kubectl scale: %s", output)
	}
	must.Succeed(t, cluster.AwaitRollout(ctx, herald.Namespace, "deployment/controller"))
	must.Succeed(t, herald.Await(ctx, "the number of pods", func(ctx context.Context) error {
		pods, err := herald.Pods(ctx, cluster, "controller")
		if err == nil && len(pods) != replicas {
			err = fmt.Errorf("%d pods", len(pods))
		}
		return err
	}))
}

// awaitState waits until the ConfigurationState of the controller has the given result, and its
// error summary contains the given text.
func awaitState(ctx context.Context, t *testing.T, result, summary string) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, "ConfigurationState controller to be "+result, func(ctx context.Context) error {
		output, err := run(cluster.Kubectl(ctx, "get", "configurationstate", "controller", "--namespace", herald.Namespace, "--output", "jsonpath={.status.result}: {.status.errorSummary}"), "")
		if err == nil && (!strings.HasPrefix(output, result+": ") || !strings.Contains(output, summary)) {
			err = fmt.Errorf("its status is %q", output)
		}
		return err
	}))
}
