package lightkubelet

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// probeClient accepts any certificate, like a kubelet.
var probeClient = &http.Client{Transport: &http.Transport{
	DisableKeepAlives: true,
	TLSClientConfig:   &tls.Config{InsecureSkipVerify: true},
}}

// environment returns the environment variables of the container, including the address of the API
// server.
func (r *podWorker) environment(ctx context.Context, spec *corev1.Container) ([]string, error) {
	env := []string{"KUBERNETES_SERVICE_HOST=" + r.node.APIService, "KUBERNETES_SERVICE_PORT=443", "HOSTNAME=" + r.pod.Name}
	for _, v := range spec.Env {
		value, present, err := r.value(ctx, v)
		if err != nil {
			return nil, fmt.Errorf("variable %s: %w", v.Name, err)
		}
		switch {
		case v.ValueFrom == nil: // a kubelet expands $(NAME) only in literal values
			env = append(env, v.Name+"="+expand(value, env))
		case present:
			env = append(env, v.Name+"="+value)
		}
	}
	return env, nil
}

func (r *podWorker) value(ctx context.Context, v corev1.EnvVar) (value string, present bool, err error) {
	switch from := v.ValueFrom; {
	case from == nil:
		return v.Value, true, nil
	case from.FieldRef != nil:
		value, err = r.podField(from.FieldRef.FieldPath)
		return value, true, err
	case from.SecretKeyRef != nil:
		secret, err := r.node.Client.CoreV1().Secrets(r.pod.Namespace).Get(ctx, from.SecretKeyRef.Name, metav1.GetOptions{})
		if apierrors.IsNotFound(err) && optional(from.SecretKeyRef.Optional) {
			return "", false, nil
		}
		if err != nil {
			return "", false, err
		}
		data, ok := secret.Data[from.SecretKeyRef.Key]
		return string(data), ok, checkKey(ok, from.SecretKeyRef.Key, from.SecretKeyRef.Optional)
	case from.ConfigMapKeyRef != nil:
		configMap, err := r.node.Client.CoreV1().ConfigMaps(r.pod.Namespace).Get(ctx, from.ConfigMapKeyRef.Name, metav1.GetOptions{})
		if apierrors.IsNotFound(err) && optional(from.ConfigMapKeyRef.Optional) {
			return "", false, nil
		}
		if err != nil {
			return "", false, err
		}
		data, ok := configMap.Data[from.ConfigMapKeyRef.Key]
		return data, ok, checkKey(ok, from.ConfigMapKeyRef.Key, from.ConfigMapKeyRef.Optional)
	}
	return "", false, fmt.Errorf("light nodes do not support this source: %v", v.ValueFrom)
}

// checkKey returns an error if a required key is missing.
func checkKey(present bool, key string, isOptional *bool) error {
	if present || optional(isOptional) {
		return nil
	}
	return fmt.Errorf("the key %s is missing", key)
}

func optional(o *bool) bool { return o != nil && *o }

// podField returns a field of the downward API
// (kubernetes.io/docs/concepts/workloads/pods/downward-api).
func (r *podWorker) podField(path string) (string, error) {
	if kind, key, ok := splitKey(path); ok {
		return map[string]map[string]string{"metadata.labels": r.pod.Labels, "metadata.annotations": r.pod.Annotations}[kind][key], nil
	}
	fields := map[string]string{
		"metadata.name":           r.pod.Name,
		"metadata.namespace":      r.pod.Namespace,
		"metadata.uid":            string(r.pod.UID),
		"spec.nodeName":           r.node.Name,
		"spec.serviceAccountName": r.pod.Spec.ServiceAccountName,
		"status.hostIP":           r.node.Addresses()[0],
		"status.hostIPs":          strings.Join(r.node.Addresses(), ","),
		"status.podIP":            r.addresses()[0],
		"status.podIPs":           strings.Join(r.addresses(), ","),
	}
	value, ok := fields[path]
	if !ok {
		return "", fmt.Errorf("unsupported pod field %s", path)
	}
	return value, nil
}

// splitKey splits metadata.labels['KEY'].
func splitKey(path string) (kind, key string, ok bool) {
	kind, key, ok = strings.Cut(path, "['")
	return kind, strings.TrimSuffix(key, "']"), ok
}

// expand replaces $(NAME) with the value of the variable. Unknown names stay unchanged.
func expand(text string, env []string) string {
	for _, v := range env {
		name, value, _ := strings.Cut(v, "=")
		text = strings.ReplaceAll(text, "$("+name+")", value)
	}
	return text
}
