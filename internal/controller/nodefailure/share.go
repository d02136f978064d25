package nodefailure

import (
	"errors"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// share keeps the replicas from sending the same writes, which would take the API server twice as
// long. All replicas begin with the same pods. One that loses the race for the very first pod
// leaves the others to the winner, for as long as these become fewer.
type share struct {
	raced bool
	// left is the number of pods that the last attempt has left to another replica.
	left int
}

// write writes to the pods, or returns [errLater]. The race is for the pods before the position
// "first". It returns the pods that it has changed.
func (s *share) write(pods []corev1.Pod, first int, write func(*corev1.Pod) error) ([]*corev1.Pod, error) {
	if len(pods) < s.left {
		s.left = len(pods)
		return nil, errLater
	}
	s.left = 0
	if s.raced || first == len(pods) {
		return eachPod(pods, write)
	}
	s.raced = true
	hasLost := false
	written, firstErr := eachPod(pods[:first], func(p *corev1.Pod) error {
		err := write(p)
		if p == &pods[0] {
			hasLost = apierrors.IsConflict(err)
		}
		return err
	})
	if hasLost {
		s.left = len(pods) - first
		return written, errLater
	}
	others, err := eachPod(pods[first:], write)
	return slices.Concat(written, others), errors.Join(firstErr, err)
}
