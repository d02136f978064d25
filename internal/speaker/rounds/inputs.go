package rounds

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/go-kit/log"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/link"
	"github.com/herald-lb/herald/internal/plan"
	"github.com/herald-lb/herald/internal/speaker/passwords"
)

// Settings are the settings that decisions depend on.
type Settings struct {
	Namespace string
	Node      lb.NodeName
	// IgnoreExcludeLabel lets the node announce even if it has the label
	// exclude-from-external-load-balancers.
	IgnoreExcludeLabel bool
	// Layer2DrainTime is the time for which the previous owner of an address still serves the
	// existing clients.
	Layer2DrainTime time.Duration
	// BGPDrainTime is the time for which an excluded node still advertises its BGP routes.
	BGPDrainTime time.Duration
}

// Inputs reads all inputs of decisions except the Services: the configuration, Nodes and links. All
// inputs are in memory, so reading never blocks.
type Inputs struct {
	logger   log.Logger
	settings Settings
	cache    client.Reader
	secrets  *passwords.Secrets
	links    *link.Watcher
	// linksRead is closed when the links are known.
	linksRead chan struct{}
	changes   *Changes
	// undefined has a function for each kind that had no CRD when the speaker started. The function
	// starts the watch of that kind.
	undefined []func(context.Context) error

	keeper config.Keeper
	// lastValid holds the texts that the controller should store. Its writes of them change nothing.
	lastValid atomic.Pointer[map[lb.ObjectRef]string]
	drain     drain
	// configuration is the configuration in use. It is nil until the first configuration and its
	// Secrets have been read.
	configuration *configuration
}

// NewInputs returns Inputs that record their changes in c. The caller starts the Secrets and the
// watcher of the links.
func NewInputs(l log.Logger, s Settings, cache client.Reader, secrets *passwords.Secrets, links *link.Watcher, c *Changes) *Inputs {
	return &Inputs{
		logger: l, settings: s, cache: cache, secrets: secrets, links: links, linksRead: make(chan struct{}), changes: c,
		drain: drain{time: s.BGPDrainTime},
	}
}

// configuration holds the valid part of the objects that users created, and the problems that
// concern this node.
type configuration struct {
	lb.Config
	objects  config.Objects
	problems []lb.Problem
}

// read returns everything that decisions depend on besides the Services. The result is empty while
// there is no configuration. recordedPools are the pool names in the annotations of the Services.
func (in *Inputs) read(ctx context.Context, recordedPools []string) (plan.View, error) {
	nodes, err := in.readConfiguration(ctx, recordedPools)
	if err != nil || in.configuration == nil {
		return plan.View{}, err
	}
	view := plan.NewView(in.configuration.Config, nodes, nil) // gossip has newer reports than the ConfigurationStates
	view.Node = in.settings.Node
	view.Links = in.links.Links()
	view.IgnoreExcludeLabel = in.settings.IgnoreExcludeLabel
	view.DrainTime = in.settings.Layer2DrainTime
	view.Draining = in.updateDrain(view)
	return view, nil
}

// readConfiguration replaces the configuration, and returns the current nodes. The previous
// configuration stays in use until all Secrets of the new configuration have been read.
func (in *Inputs) readConfiguration(ctx context.Context, recordedPools []string) ([]lb.Node, error) {
	in.lastValid.Store(nil) // until the parse ends, any write may be news
	objects, err := kube.Configuration(ctx, in.cache, in.settings.Namespace, in.settings.Node)
	if err != nil {
		return nil, err
	}
	objects.RecordedPools = recordedPools
	secrets, read := in.secrets.Get(objects.OwnPasswordSecrets())
	if read {
		objects.Secrets = secrets
		c, problems := in.keeper.Parse(objects)
		in.lastValid.Store(new(in.keeper.LastValid(objects)))
		in.configuration = &configuration{c, objects, in.keeper.OwnProblems(objects, problems)}
	}
	return objects.Nodes, nil
}
