package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

const (
	userCount       = 3
	servicesPerUser = 6
	// userInterval is the average time between two requests of a user.
	userInterval   = 600 * time.Millisecond
	requestTimeout = 5 * time.Second

	userPrefix = "user-" // prefix of the names of the users' Services
)

// user creates, changes and deletes its own Services.
type user struct {
	*cluster
	number int
	random *rand.Rand
}

// startUsers starts all users and the administrator. They run until the context ends.
func (c *cluster) startUsers(ctx context.Context, seed uint64) {
	for n := range userCount {
		go user{c, n, rand.New(rand.NewPCG(seed, uint64(n+1)))}.run(ctx)
	}
	go c.runAdministrator(ctx, rand.New(rand.NewPCG(seed, userCount+1)))
}

func (u user) run(ctx context.Context) {
	for ; ctx.Err() == nil; sleep(ctx, time.Duration(u.random.Int64N(2*int64(userInterval)))) {
		name := fmt.Sprintf("%s%d-%d", userPrefix, u.number, u.random.IntN(servicesPerUser))
		u.asUser(ctx, func(ctx context.Context) (string, error) {
			verb, err := u.changeService(ctx, name)
			return fmt.Sprintf("user %d: %s Service %s", u.number, verb, name), err
		})
	}
}

// asUser waits while the users are paused, makes one request, and logs its description and result.
// Requests may fail while the API server is down. If the API server rejects a request as invalid,
// this program has a bug.
func (c *cluster) asUser(ctx context.Context, request func(context.Context) (description string, err error)) {
	c.userAccess.RLock()
	defer c.userAccess.RUnlock()
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	description, err := request(ctx)
	var networkError net.Error
	switch {
	case err == nil:
		c.log.debugf("%s", description)
	case apierrors.IsInvalid(err) || apierrors.IsBadRequest(err):
		c.log.infof("%s: %v", description, err)
	case errors.As(err, &networkError):
		c.log.debugf("%s: no answer", description)
	default:
		c.log.debugf("%s: %v", description, err)
	}
}

func (u user) changeService(ctx context.Context, name string) (verb string, err error) {
	services := u.client.CoreV1().Services("default")
	svc, err := services.Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		svc := newService(name, initialMutations(u.random)...)
		removeInvalidFields(svc)
		_, err = services.Create(ctx, svc, metav1.CreateOptions{})
		return "create", err
	}
	if err != nil {
		return "get", err
	}
	if u.random.IntN(5) == 0 {
		return "delete", services.Delete(ctx, name, metav1.DeleteOptions{})
	}
	randomMutation(u.random)(svc)
	removeInvalidFields(svc)
	_, err = services.Update(ctx, svc, metav1.UpdateOptions{})
	return "update", err
}

// changingRanges are the sets of address ranges that the pool "changing" can have. Each set has
// enough addresses for all Services.
var changingRanges = []string{
	`["192.168.12.0/26", "fd00:12::/122"]`,
	`["192.168.12.16-192.168.12.63", "fd00:12::10-fd00:12::3f"]`,
	`["192.168.12.64/26", "fd00:12::/122"]`,
}

// runAdministrator changes the ranges of the pool "changing", every ten seconds on average.
func (c *cluster) runAdministrator(ctx context.Context, random *rand.Rand) {
	for ; ctx.Err() == nil; sleep(ctx, time.Duration(random.Int64N(int64(20*time.Second)))) {
		ranges := choose(random, changingRanges...)
		c.asUser(ctx, func(ctx context.Context) (string, error) {
			patch := `{"spec": {"addresses": ` + ranges + `}}`
			_, err := c.objects("ipaddresspools").Patch(ctx, "changing", types.MergePatchType, []byte(patch), metav1.PatchOptions{})
			return "administrator: set ranges of pool changing to " + ranges, err
		})
	}
}

func (c *cluster) deleteUserServices(ctx context.Context) error {
	services := c.client.CoreV1().Services("default")
	list, err := services.List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	for _, svc := range list.Items {
		if !strings.HasPrefix(svc.Name, userPrefix) {
			continue
		}
		if err := services.Delete(ctx, svc.Name, metav1.DeleteOptions{}); err != nil && !apierrors.IsNotFound(err) {
			return fmt.Errorf("delete Service %s: %w", svc.Name, err)
		}
	}
	return nil
}
