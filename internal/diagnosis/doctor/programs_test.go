package doctor

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestKubeVIPGetsAHintOnlyIfItHandlesServices(t *testing.T) {
	env := func(value string) corev1.Container {
		return corev1.Container{Env: []corev1.EnvVar{{Name: "svc_enable", Value: value}}}
	}
	for name, tc := range map[string]struct {
		container corev1.Container
		want      bool
	}{
		"no setting":                  {corev1.Container{}, false},
		"svc_enable=false":            {env("false"), false},
		"svc_enable=0":                {env("0"), false},
		"svc_enable=True":             {env("True"), true},
		"svc_enable from a ConfigMap": {env(""), true},
		"--services":                  {corev1.Container{Args: []string{"--services"}}, true},
		"--services=true":             {corev1.Container{Args: []string{"--services=true"}}, true},
		"--services=false":            {corev1.Container{Args: []string{"--services=false"}}, false},
	} {
		if got := kubeVIPServesServices(tc.container); got != tc.want {
			t.Errorf("%s: handles Services: %t, want %t", name, got, tc.want)
		}
	}
}
