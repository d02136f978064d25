package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"time"

	"github.com/go-kit/log"

	"github.com/herald-lb/herald/internal/alive/liveness"
	"github.com/herald-lb/herald/internal/deadpods"
	"github.com/herald-lb/herald/internal/filter"
	"github.com/herald-lb/herald/internal/kube/startup"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/link"
	"github.com/herald-lb/herald/internal/plan"
	"github.com/herald-lb/herald/internal/process"
	"github.com/herald-lb/herald/internal/secondchance"
)

// logger is the go-kit logger, which the whole speaker uses.
type logger = log.Logger

// Optional files that the DaemonSet mounts.
const (
	excludesFile   = "/etc/metallb/excludel2.yaml"
	memberlistFile = "/etc/metallb/memberlist/config.json"
)

// options are the speaker's settings.
type options struct {
	startup.Options

	node   lb.NodeName
	gossip gossipOptions
	// ignoreExcludeLabel lets a node announce addresses even if the node has the label
	// exclude-from-external-load-balancers.
	ignoreExcludeLabel bool
	// refresh is the interval at which each address is announced again. 0 turns the repetition off.
	refresh    time.Duration
	frameLimit lb.FrameLimit
	// watchInterval is the pause between the pings that detect failed nodes. If it is 0, only
	// gossip detects failures.
	watchInterval time.Duration
	pings         liveness.Pings
	// pauseTolerance is nil if the network cards decide.
	pauseTolerance *time.Duration
	// layer2DrainTime is the time for which the previous owner of an address still serves the
	// existing clients.
	layer2DrainTime time.Duration
	// restartTime applies when a node has lost its speaker but still forwards packets. For this
	// time, other nodes answer with that node's MAC address.
	restartTime time.Duration
	// host is the address of the node.
	host string
	// drainTime is the time for which an excluded node still advertises its BGP routes.
	drainTime time.Duration
	// filterSocket is the path of the filter's socket.
	filterSocket string
	// resetDelay is how long open connections wait for a dead node. 0 turns the resets off.
	resetDelay time.Duration
	// secondChance lets the node pass the segments of unknown connections to other nodes.
	secondChance bool
	// secondChanceTunnel lets these segments travel in VXLAN.
	secondChanceTunnel bool
	// secondChanceWait is how long such segments wait for a silent node.
	secondChanceWait time.Duration

	frr frrOptions
}

// gossipOptions are the settings of gossip. Gossip is off if the field "labels" or "bindAddr" is empty.
type gossipOptions struct {
	labels        string
	bindAddr      string
	bindPort      int
	secretKeyPath string
	wan           bool
}

// frrOptions are settings of MetalLB's FRR modes. They have no effect, but existing DaemonSets use
// them.
type frrOptions struct {
	namespace         string
	secretPassthrough bool
	debounceTimeout   int
}

func parseOptions(args []string) (options, error) {
	var o options
	gossipPort, err := intEnv("METALLB_ML_BIND_PORT", 7946)
	if err != nil {
		return o, err
	}
	debounce, err := intEnv("METALLB_BGP_DEBOUNCE_TIMEOUT", 3000)
	if err != nil {
		return o, err
	}
	fs := flag.NewFlagSet("speaker", flag.ContinueOnError)
	o.Register(fs)
	fs.StringVar((*string)(&o.node), "node-name", os.Getenv("METALLB_NODE_NAME"), "name of the Node that this speaker runs on (required)")
	fs.StringVar(&o.gossip.labels, "ml-labels", os.Getenv("METALLB_ML_LABELS"), "labels of the speaker pods; gossip is off if empty")
	fs.StringVar(&o.gossip.bindAddr, "ml-bindaddr", os.Getenv("METALLB_ML_BIND_ADDR"),
		"address for gossip; --host if METALLB_ML_BIND_ADDR is set but empty; gossip is off without both flag and variable")
	fs.IntVar(&o.gossip.bindPort, "ml-bindport", gossipPort, "port for gossip, TCP and UDP")
	fs.StringVar(&o.gossip.secretKeyPath, "ml-secret-key-path",
		os.Getenv("METALLB_ML_SECRET_KEY_PATH"), "directory with the file secretkey, which encrypts gossip")
	fs.BoolVar(&o.gossip.wan, "ml-wan-config", false, "use longer gossip timeouts, for nodes in different locations")
	fs.BoolVar(&o.ignoreExcludeLabel, "ignore-exclude-lb", false,
		"also announce from nodes with the label node.kubernetes.io/exclude-from-external-load-balancers")
	fs.DurationVar(&o.refresh, "l2-refresh-interval", time.Minute,
		"how often to repeat the gratuitous ARP or NA of each address, "+
			"so that switches do not forget the node's MAC address; 0 turns this off")
	fs.Var(&o.frameLimit, "l2-frame-limit", lb.FrameLimitUsage)
	fs.Func("gratuitous-arp-interval",
		"like --l2-refresh-interval, but in `seconds` (MetalLB's flag); 0 leaves --l2-refresh-interval unchanged",
		o.setRefreshSeconds)
	fs.DurationVar(&o.watchInterval, "l2-watch-interval", 50*time.Millisecond,
		"how often to ping other nodes: 20ms to 1s. While all answer, "+
			"the pause tolerance permits fewer pings. A failed node is detected within its pause "+
			"tolerance and about three intervals. If the interval is 0, gossip detects failed nodes, "+
			"and slower pings only check the links of this node. "+
			"The interval is always 0 with --ml-wan-config, and defaults to 0 if a file with memberlist settings exists")
	fs.Func("l2-ping",
		"`whom` to ping: all (the default), nodes or none. With all, "+
			"a node also pings up to five other hosts, if it has only one other node in a network or "+
			"has just got its carrier back. With none, only gossip detects failures, "+
			"the pod network is not checked, and a crash of a speaker breaks connections", o.setPings)
	fs.Func("l2-pause-tolerance",
		"`time` for which other nodes wait for this node while it is silent: 0s to 30s, "+
			"or auto (the default): 1s with a paravirtual network card, on Wi-Fi or in a tunnel, "+
			"otherwise 250ms. The annotation metallb.io/pause-tolerance of the Node overrides it",
		o.setPauseTolerance)
	fs.DurationVar(&o.layer2DrainTime, "l2-drain-time", plan.DefaultDrainTime,
		"time for which a node still serves the existing clients of an address after the address has "+
			"moved to another node; 0 moves all clients immediately")
	fs.DurationVar(&o.restartTime, "l2-restart-time", 30*time.Second,
		"how long a speaker, or the VPN of its node, may take to restart after a crash or an upgrade. "+
			"During this time, other nodes answer with the MAC address of the speaker's node, "+
			"so that connections through that node stay open; 0 moves the addresses immediately")
	fs.DurationVar(&o.drainTime, "bgp-drain-time", 5*time.Second,
		"time for which a node still advertises its BGP routes, with GRACEFUL_SHUTDOWN, "+
			"after it gets the label node.kubernetes.io/exclude-from-external-load-balancers; 0 withdraws them immediately")
	fs.DurationVar(&o.resetDelay, "dead-pod-reset-delay", 10*time.Second,
		"how long open connections to the pods of a dead node wait for it, after its pause tolerance, "+
			"before the filter resets them: at most 5m; 0 turns the resets off")
	fs.BoolVar(&o.secondChance, "second-chance", true,
		"pass the TCP segments of unknown connections to the other nodes, so that open connections "+
			"survive a move of their address or route; this needs the container filter")
	fs.BoolVar(&o.secondChanceTunnel, "second-chance-tunnel", false,
		"pass these segments in a VXLAN tunnel on UDP port 7948, so that the nodes need no common "+
			"subnet, as in racks, and the network sees no foreign source address")
	fs.DurationVar(&o.secondChanceWait, "second-chance-wait", secondchance.DefaultWait,
		"how long the open connections through a silent node wait for it, from the start of its "+
			"silence, before they get a reset: at most 1m")
	fs.StringVar(&o.filterSocket, "filter-socket", filter.DefaultSocket,
		"`path` of the Unix socket of the container filter; without its directory, the filter counts as left out")
	fs.StringVar(&o.host, "host", os.Getenv("METALLB_HOST"), "IP address of the node; if it is IPv4, it is also the BGP identifier")
	fs.StringVar(&o.frr.namespace, "frrk8s-namespace", os.Getenv("FRRK8S_NAMESPACE"), "accepted for compatibility, has no effect")
	fs.BoolVar(&o.frr.secretPassthrough, "frrk8s-secret-passthrough", false, "accepted for compatibility, has no effect")
	fs.IntVar(&o.frr.debounceTimeout, "bgp-debounce-timeout", debounce, "accepted for compatibility, has no effect (milliseconds)")
	if err := process.Parse(fs, args); err != nil {
		return o, err
	}
	watches := false
	fs.Visit(func(f *flag.Flag) { watches = watches || f.Name == "l2-watch-interval" })
	_, err = os.Stat(memberlistFile)
	hasCustomGossip := err == nil
	seemsSlow := o.gossip.wan || hasCustomGossip && !watches // such settings suggest a slow network
	if seemsSlow || o.pings == liveness.Nobody {
		o.watchInterval = 0
	}
	return o, errors.Join(o.check(), o.Complete(), o.completeInputs())
}

// setRefreshSeconds accepts the same values as MetalLB's flag. In MetalLB, 0 is the default and
// turns the repetition off. Here, 0 changes nothing.
func (o *options) setRefreshSeconds(text string) error {
	seconds, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return errors.New("want a number of seconds")
	}
	if seconds > 0 {
		o.refresh = time.Duration(seconds) * time.Second
	}
	return nil
}

func (o *options) setPings(text string) error {
	pings, known := map[string]liveness.Pings{"all": liveness.NodesAndHosts, "nodes": liveness.OnlyNodes, "none": liveness.Nobody}[text]
	if !known {
		return errors.New("want all, nodes or none")
	}
	o.pings = pings
	return nil
}

func (o *options) setPauseTolerance(text string) error {
	if text == "auto" {
		o.pauseTolerance = nil
		return nil
	}
	tolerance, err := liveness.ParseTolerance(text)
	o.pauseTolerance = &tolerance
	return err
}

func (o *options) check() error {
	switch {
	case o.node == "":
		return errors.New("--node-name (or METALLB_NODE_NAME) is required")
	case o.gossip.bindPort < 1 || o.gossip.bindPort > 65535:
		return fmt.Errorf("--ml-bindport: %d is not a port", o.gossip.bindPort)
	case o.refresh < 0:
		return fmt.Errorf("--l2-refresh-interval: %s is negative", o.refresh)
	case o.watchInterval != 0 && (o.watchInterval < 20*time.Millisecond || o.watchInterval > time.Second):
		return fmt.Errorf("--l2-watch-interval: %s is neither 0 nor between 20ms and 1s", o.watchInterval)
	case o.layer2DrainTime < 0:
		return fmt.Errorf("--l2-drain-time: %s is negative", o.layer2DrainTime)
	case o.restartTime < 0 || o.restartTime > plan.DefaultDrainTime:
		return fmt.Errorf("--l2-restart-time: %s is not between 0 and %s", o.restartTime, plan.DefaultDrainTime)
	case o.drainTime < 0:
		return fmt.Errorf("--bgp-drain-time: %s is negative", o.drainTime)
	case o.resetDelay < 0 || o.resetDelay > deadpods.MaxResetDelay:
		return fmt.Errorf("--dead-pod-reset-delay: %s is not between 0 and %s", o.resetDelay, deadpods.MaxResetDelay)
	case o.secondChanceWait < 0 || o.secondChanceWait > secondchance.MaxWait:
		return fmt.Errorf("--second-chance-wait: %s is not between 0 and %s", o.secondChanceWait, secondchance.MaxWait)
	case o.frr.debounceTimeout <= 0:
		return fmt.Errorf("--bgp-debounce-timeout: %d is not a positive number of milliseconds", o.frr.debounceTimeout)
	}
	return nil
}

// unused returns the names of the settings that were set but have no effect.
func (o *options) unused() ([]string, error) {
	bgpType, err := frrMode()
	if err != nil {
		return nil, err
	}
	var out []string
	for _, s := range []struct {
		name  string
		given bool
	}{
		{"METALLB_BGP_TYPE", bgpType != ""},
		{"METALLB_BGP_DEBOUNCE_TIMEOUT", os.Getenv("METALLB_BGP_DEBOUNCE_TIMEOUT") != ""},
		{"FRR_LOGGING_LEVEL", os.Getenv("FRR_LOGGING_LEVEL") != ""},
		{"FRR_CONFIG_FILE", os.Getenv("FRR_CONFIG_FILE") != ""},
		{"FRR_RELOADER_PID_FILE", os.Getenv("FRR_RELOADER_PID_FILE") != ""},
		{"--frrk8s-namespace", o.frr.namespace != ""},
		{"--frrk8s-secret-passthrough", o.frr.secretPassthrough},
	} {
		if s.given {
			out = append(out, s.name)
		}
	}
	return out, nil
}

func intEnv(name string, fallback int) (int, error) {
	text := os.Getenv(name)
	if text == "" {
		return fallback, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil {
		return 0, fmt.Errorf("%s: %q is not a number", name, text)
	}
	return n, nil
}

// readExcludes reads the name patterns of links that never announce. The file is optional.
func readExcludes(path string) ([]*regexp.Regexp, error) {
	text, err := readOptional(path)
	if err != nil {
		return nil, err
	}
	excludes, err := link.ParseExcludes(text)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	return excludes, nil
}

// readOptional reads a file. A missing file counts as empty.
func readOptional(path string) ([]byte, error) {
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	return text, err
}
