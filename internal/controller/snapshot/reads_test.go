package snapshot

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
)

// unlistable fails to list objects.
type unlistable struct {
	client.Reader
	err error
}

func (r unlistable) List(context.Context, client.ObjectList, ...client.ListOption) error {
	return r.err
}

func TestKindsThatAnInstallationLacksHaveNoObjects(t *testing.T) {
	broken := errors.New("broken")
	for name, tc := range map[string]struct{ err, want error }{
		"not cached, for lack of permission": {&cache.ErrResourceNotCached{}, nil},
		"no such CRD":                        {fmt.Errorf("failed to get restmapping: %w", &meta.NoKindMatchError{}), nil},
		"another error":                      {broken, broken},
	} {
		if err := (permittedReader{Reader: unlistable{err: tc.err}}).List(t.Context(), &v1beta1.BGPSessionStateList{}); !errors.Is(err, tc.want) {
			t.Errorf("%s: error %v, want %v", name, err, tc.want)
		}
	}
}
