package main

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"sigs.k8s.io/yaml"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/version"
)

// statusInAnnotation stands in for the members in testdata: the annotation "status" of a pod has
// its answer.
func statusInAnnotation(_ context.Context, pod *corev1.Pod) ([]byte, error) {
	switch status := pod.Annotations["status"]; status {
	case "":
		return nil, errors.New("connection refused")
	case "forbidden":
		return nil, apierrors.NewForbidden(schema.GroupResource{Resource: "pods/proxy"}, pod.Name, errors.New("no role allows it"))
	default:
		return []byte(status), nil
	}
}

// printManifest runs the command without a cluster.
func printManifest(t *testing.T, args ...string) (string, int) {
	t.Setenv("KUBECONFIG", os.DevNull)
	var out strings.Builder
	a := newApp(genericiooptions.IOStreams{Out: &out, ErrOut: &out})
	a.connect = nil
	status := run(t.Context(), a, append([]string{"api-server-manifest", "--image=registry.example.org/speaker:v1"}, args...))
	return out.String(), status
}

func TestAPIServerManifest(t *testing.T) {
	const file = `/a "file": {{with}} #signs`
	for distribution, ports := range map[string]string{"kubeadm": "443,8443", "k3s": "443,8443", "rke2": "443,8443,9345"} {
		text, status := printManifest(t, "--address=FD00:10::10", "--distribution", distribution, "--secret-file", file, "--extra-ports=8443, 443,443,")
		documents := strings.Split(text, "\n---\n")
		var pod corev1.Pod
		var set appsv1.DaemonSet
		var err error
		if distribution == "kubeadm" {
			err = yaml.UnmarshalStrict([]byte(text), &pod)
		} else {
			err = yaml.UnmarshalStrict([]byte(documents[len(documents)-1]), &set)
			pod.ObjectMeta, pod.Spec, pod.Namespace = set.Spec.Template.ObjectMeta, set.Spec.Template.Spec, set.Namespace
		}
		if err != nil || status != exitFine {
			t.Fatalf("%s: status %d, %v:\n%s", distribution, status, err, text)
		}
		if pod.Namespace != lb.APIAddressNamespace || pod.Labels[lb.APIAddressLabel] != "true" || pod.Annotations[lb.APIAddressLabel] != "fd00:10::10" {
			t.Errorf("%s: the controller would not find the address in %+v", distribution, pod.ObjectMeta)
		}
		if _, err := namedPort(&pod, statusPort); err != nil || pod.Spec.Volumes[0].HostPath.Path != file {
			t.Errorf("%s: %v; got the secret file %q, want %q", distribution, err, pod.Spec.Volumes[0].HostPath.Path, file)
		}
		if args := pod.Spec.Containers[0].Args; !slices.Contains(args, "--extra-ports="+ports) {
			t.Errorf("%s: got the arguments %q, want the extra ports %s", distribution, args, ports)
		}
		if slices.ContainsFunc(pod.Spec.Containers[0].VolumeMounts, func(m corev1.VolumeMount) bool { return m.Name == pod.Spec.Volumes[0].Name }) {
			t.Errorf("%s: the member can read the secret", distribution)
		}
	}
}

func TestAPIServerManifestRefusesBadInput(t *testing.T) {
	for _, flag := range []string{
		"--address=", "--address=192.0.2.1:6443", "--address=192.0.2.1/24", "--address=api.example.org", "--address=127.0.0.1", "--address=fe80::1",
		"--address=fd00::1%eth0", "--address=::ffff:192.0.2.1", "--address=255.255.255.255", "--distribution=talos", "--api-server-port=0",
		"--secret-file=relative", "--secret-file=/a/../b", "--secret-file=/a\nb", "--image=a b", "--image=", "--output=json",
		"--extra-ports=0", "--extra-ports=65536", "--extra-ports=80-90", "--extra-ports=1,2,3,4,5,6,7,8,9",
	} {
		name, _, _ := strings.Cut(flag, "=")
		if text, status := printManifest(t, "--address=192.0.2.1", flag); status != exitFailed || !strings.HasPrefix(text, "error: "+name+": ") {
			t.Errorf("%q: got status %d and %q, want an error about this flag", flag, status, text)
		}
	}
}

// "make build" gives the plugin the version of the next release, whose image may not exist.
func TestTheDefaultImageComesWithAWarning(t *testing.T) {
	built := version.Version
	t.Cleanup(func() { version.Version = built })
	for v, want := range map[string]string{"v0.1.0": "Warning: the image ghcr.io/herald-lb/speaker:v0.1.0 exists only if", "devel": "error: --image: missing"} {
		version.Version = v
		got, _ := printManifest(t, "--address=192.168.10.10", "--image=")
		if !strings.HasPrefix(got, want) || !strings.Contains(got, "build/install/values.yaml") {
			t.Errorf("version %s: got %.300q, want %q and the source of the tag", v, got, want)
		}
	}
}
