package statuspage_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/diagnosis/statuspage"
)

// emptyCluster is a fake API server that has no objects and counts its requests.
type emptyCluster struct {
	client.WithWatch
	mu      sync.Mutex
	lists   int
	watches []*watch.FakeWatcher
}

func (c *emptyCluster) List(context.Context, client.ObjectList, ...client.ListOption) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lists++
	return nil
}

func (*emptyCluster) Get(context.Context, client.ObjectKey, client.Object, ...client.GetOption) error {
	return nil
}

func (c *emptyCluster) Watch(context.Context, client.ObjectList, ...client.ListOption) (watch.Interface, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.watches = append(c.watches, watch.NewFakeWithChanSize(1, false))
	return c.watches[len(c.watches)-1], nil
}

// The controller serves the pages. It must not read the cluster while no page is open, and all open
// pages must share each read.
func TestOpenPagesShareEachReadOfTheCluster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &emptyCluster{}
		s := statuspage.New(c, "metallb-system", "")
		synctest.Wait()
		if c.lists > 0 {
			t.Errorf("%d lists before the first request", c.lists)
		}
		ctx, closePages := context.WithCancel(t.Context())
		var pages [3]*httptest.ResponseRecorder
		for i := range pages {
			pages[i] = httptest.NewRecorder()
			go s.ServeHTTP(pages[i], httptest.NewRequestWithContext(ctx, http.MethodGet, "/changes", http.NoBody))
			synctest.Wait()
		}
		const unwatched = 4 // the addresses of the API server, the pods that provide one, the ranges of cluster IPs, and the addresses of pods
		once, watched := c.lists, c.lists-unwatched
		if len(c.watches) != watched {
			t.Errorf("%d watches for %d lists", len(c.watches), once)
		}
		c.watches[0].Modify(nil)
		time.Sleep(time.Minute)
		synctest.Wait()
		if c.lists != 2*once || len(c.watches) != 2*watched {
			t.Errorf("%d lists and %d watches after one change, want %d", c.lists, len(c.watches), 2*once)
		}
		closePages()
		synctest.Wait()
		for i, page := range pages {
			if states := strings.Count(page.Body.String(), "data: "); states != 2 {
				t.Errorf("page %d received %d states, want 2", i, states)
			}
		}
		time.Sleep(time.Hour)
		synctest.Wait()
		if c.lists != 2*once {
			t.Errorf("%d lists after all pages were closed", c.lists-2*once)
		}
	})
}
