package fabric

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

const (
	pageFile = "website/content/docs/how-to/racks.md"
	section  = "Two routers in each rack"
)

// Page has the blocks of code with which the page sets up the fabric.
type Page struct {
	spine   string
	leaf    string // for leaf1a
	node    string // for node211
	labels  string
	objects string
	tunnel  string
}

var codeBlock = regexp.MustCompile("(?ms)^```\\w+\n(.*?)^```$")

// ReadPage reads the page from a repository. It fails if the page has a block that nothing runs.
func ReadPage(root string) (Page, error) {
	file, err := os.ReadFile(filepath.Join(root, pageFile))
	if err != nil {
		return Page{}, err
	}
	_, text, _ := strings.Cut(string(file), "\n## "+section+"\n")
	text, _, _ = strings.Cut(text, "\n## ")
	found := codeBlock.FindAllStringSubmatch(text, -1)

	var p Page
	blocks := []*string{&p.spine, &p.leaf, &p.node, &p.labels, &p.objects, &p.tunnel}
	if len(found) != len(blocks) {
		return p, fmt.Errorf("%s has %d blocks of code under %q, want %d", pageFile, len(found), section, len(blocks))
	}
	for i, block := range blocks {
		*block = found[i][1]
	}
	return p, nil
}

// ConfigureNetwork replaces the lab's own configuration of the routers, and that of nodes whose
// InternalIPs are on the loopback interface.
func (p Page) ConfigureNetwork(ctx context.Context, l *lab.Lab) error {
	if err := router.NewFRR(l, lab.Spine).Configure(ctx, router.Config{Text: p.spine}); err != nil {
		return err
	}
	var leaves errgroup.Group
	for _, rack := range lab.Racks {
		for i, leaf := range rack.Leaves() {
			leaves.Go(func() error { return restartLeaf(ctx, l, leaf, forLeaf(p.leaf, rack, i+1)) })
		}
	}
	if err := leaves.Wait(); err != nil {
		return err
	}
	for _, rack := range lab.Racks {
		for i, node := range rack.Nodes() {
			if err := configureNode(ctx, l, node, forNode(p.node, rack, i+1)); err != nil {
				return err
			}
		}
	}
	return nil
}

// restartLeaf leaves nothing of the earlier configuration, which could hide a gap in the new one.
func restartLeaf(ctx context.Context, l *lab.Lab, leaf lab.Host, config string) error {
	if err := errors.Join(l.KillLeaf(ctx, leaf), l.SaveFRRConfig(leaf, config)); err != nil {
		return err
	}
	return l.PowerOnLeaf(ctx, leaf)
}

func configureNode(ctx context.Context, l *lab.Lab, node lab.Host, commands string) error {
	isOnUplink := l.InternalIPsOf(node) == lab.AddressesOf(node)
	if isOnUplink {
		return nil
	}
	const undoLab = `
sysctl -w net.ipv4.conf.all.ignore_routes_with_linkdown=0 net.ipv6.conf.all.ignore_routes_with_linkdown=0
ip -4 route flush exact 0.0.0.0/0
ip -6 route flush exact ::/0
ip address flush dev lo scope global
`
	_, err := l.Exec(ctx, node, "sh", "-ec", undoLab+commands)
	return err
}

// forLeaf puts the numbers of another leaf into the text for leaf1a.
func forLeaf(text string, rack lab.Rack, side int) string {
	return strings.NewReplacer(
		"10.0.11.", fmt.Sprintf("10.0.%d%d.", rack, side),
		"10.1.0.", fmt.Sprintf("10.%d.0.", rack),
		"10.1.1", fmt.Sprintf("10.%d.%d", rack, side),
		"fd00:0:11:", fmt.Sprintf("fd00:0:%d%d:", rack, side),
		"fd00:1::", fmt.Sprintf("fd00:%d::", rack),
		"fd00:1:1", fmt.Sprintf("fd00:%d:%d", rack, side),
		"node21", fmt.Sprintf("node2%d", rack),
		"64601", fmt.Sprint(rack.ASN()),
	).Replace(text)
}

// forNode puts the numbers of another node into the text for node211.
func forNode(text string, rack lab.Rack, place int) string {
	return strings.NewReplacer(
		"10.1.0.1", fmt.Sprintf("10.%d.0.%d", rack, place),
		"10.1.11.", fmt.Sprintf("10.%d.1%d.", rack, place),
		"10.1.21.", fmt.Sprintf("10.%d.2%d.", rack, place),
		"fd00:1::1", fmt.Sprintf("fd00:%d::%d", rack, place),
		"fd00:1:11:", fmt.Sprintf("fd00:%d:1%d:", rack, place),
		"fd00:1:21:", fmt.Sprintf("fd00:%d:2%d:", rack, place),
	).Replace(text)
}

// connect labels the nodes, and applies Herald's objects.
func (p Page) connect(ctx context.Context, l *lab.Lab) error {
	if _, err := l.Exec(ctx, lab.Control, "sh", "-ec", p.labels); err != nil {
		return err
	}
	// The webhook needs a moment after the installation.
	return herald.Await(ctx, "the objects to be accepted", func(ctx context.Context) error {
		return l.Apply(ctx, p.objects)
	})
}

func (p Page) turnOnTunnel(ctx context.Context, l *lab.Lab) error {
	if _, err := l.Exec(ctx, lab.Control, "sh", "-ec", p.tunnel); err != nil {
		return err
	}
	return herald.AwaitReady(ctx, l)
}
