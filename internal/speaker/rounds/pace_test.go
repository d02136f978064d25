package rounds

import (
	"fmt"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/api/v1beta1"
)

func TestOnlyParsingManyObjectsMakesRoundsRare(t *testing.T) {
	const negligible = 2 * time.Millisecond
	for _, advertisements := range []int{0, 400, 1000} {
		objects := ordinary()
		for n := range advertisements {
			ad := &v1beta1.L2Advertisement{}
			ad.Namespace, ad.Name = "metallb-system", fmt.Sprint("ad", n)
			objects = append(objects, ad)
		}
		s := newTestSpeaker(t, interceptor.Funcs{}, objects...)
		s.mustRound(t)
		var want time.Duration
		if advertisements > 0 {
			want = longestRoundPause
		}
		if got := s.pause(nil); (got - want).Abs() > negligible {
			t.Errorf("%d advertisements: a pause of %s after parsing, want %s", advertisements, got, want)
		}
		before := s.inputs.configuration
		s.mustRound(t, "web")
		if got := s.pause(before); got > negligible {
			t.Errorf("%d advertisements: a pause of %s after a change of a Service", advertisements, got)
		}
	}
}
