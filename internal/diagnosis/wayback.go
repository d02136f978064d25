package diagnosis

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// WayBack is what stands between a cluster and MetalLB. Run the fixes in their order.
type WayBack struct {
	// Invalid objects keep their last valid version only with Herald.
	Invalid []Problem
	Refused []Problem
	Ignored []Problem
	// LostRoutes are those that routers would drop on the way.
	LostRoutes []Problem
}

// wayBack collects the findings for one mode. metallb.go has the facts.
type wayBack struct {
	*Diagnosis
	mode     string
	findings []finding
	// names holds the objects of each finding.
	names map[finding][]string
}

// finding is what some objects have in common, so that one command changes them all.
type finding struct {
	kind, namespace string
	// what completes "MetalLB would refuse".
	what string
	fate fate
	// text is as in a difference.
	text string
	// verb and flags are those of the command. With needsEdit, there is none.
	verb, flags string
}

// WayBack returns what MetalLB would refuse or ignore in one of the [MetalLBModes].
func (d *Diagnosis) WayBack(mode string) (out WayBack) {
	w := &wayBack{Diagnosis: d, mode: mode, names: map[finding][]string{}}
	for _, o := range d.Objects.Pools {
		w.checkFields("IPAddressPool", o.Name, o.Spec)
	}
	for _, o := range d.Objects.L2Advertisements {
		w.checkFields("L2Advertisement", o.Name, o.Spec)
	}
	for _, o := range d.Objects.Peers {
		w.checkFields("BGPPeer", o.Name, o.Spec)
	}
	for _, o := range d.Objects.BGPAdvertisements {
		w.checkFields("BGPAdvertisement", o.Name, o.Spec)
	}
	for _, o := range d.Objects.BFDProfiles { // after the peers: the webhook keeps a profile that is in use
		if mode == "native" {
			w.add(finding{kind: "BFDProfile", namespace: d.Namespace, what: "any BFD settings", fate: refused, text: "there is no BFD", verb: "delete"}, o.Name)
		}
	}
	w.checkValues()
	for _, s := range d.Services {
		w.checkService(s)
	}

	for _, f := range w.findings {
		if f.fate == ignored {
			out.Ignored = append(out.Ignored, f.problem(w.names[f]))
		} else {
			out.Refused = append(out.Refused, f.problem(w.names[f]))
		}
	}
	if mode == "frr-k8s" {
		out.LostRoutes = d.routesLostToFRRK8s()
	}
	if d.complete {
		out.Invalid = slices.Concat(d.invalidObjects(), d.refusedPeers())
	}
	return out
}

// routesLostToFRRK8s looks for peers that do not outlast the start of frr-k8s. MetalLB's speakers
// are Ready without a session, so the rollout does not wait for it.
func (d *Diagnosis) routesLostToFRRK8s() []Problem {
	const startTime = 2 * time.Minute
	const patch = `{"spec":{"enableGracefulRestart":true,"gracefulRestartTime":null}}`
	var names, words []string
	for _, p := range d.View.Config.Peers {
		if !p.GracefulRestart || p.RestartTime < startTime {
			names = append(names, string(p.Name))
			words = append(words, ShellWord(string(p.Name)))
		}
	}
	if names == nil {
		return nil
	}
	return []Problem{{
		Message: "the routes of BGPPeer " + lb.JoinNames(names) + " would be gone for a minute or more while frr-k8s starts",
		Remedy:  "Turn on graceful restart with its default gracefulRestartTime of 120s, and wait a minute.",
		Fix: fmt.Sprintf("kubectl -n %s patch %s %s --type merge -p %s",
			ShellWord(d.Namespace), resourceOf("BGPPeer"), strings.Join(words, " "), ShellWord(patch)),
	}}
}

// checkFields looks up the fields of a spec. Its JSON form lacks those that are false or empty.
func (w *wayBack) checkFields(kind, name string, spec any) {
	var fields map[string]any
	text, _ := json.Marshal(spec) // it was read from JSON
	_ = json.Unmarshal(text, &fields)
	for _, d := range fieldDifferences {
		if d.kind != kind || fields[d.field] == nil || !slices.Contains(d.modes, w.mode) {
			continue
		}
		f := finding{kind: kind, namespace: w.Namespace, what: "spec." + d.field, fate: d.fate, text: d.text}
		if d.fate != needsEdit {
			f.verb, f.flags = "patch", patchFlags(d.field, nil)
		}
		w.add(f, name)
	}
}

// rewrite adds a finding if MetalLB needs another spelling for an item of a list.
func (w *wayBack) rewrite(kind, name, field string, items []string, respell func(string) string) {
	plain := make([]string, len(items))
	for i, item := range items {
		plain[i] = respell(item)
	}
	if !slices.Equal(plain, items) {
		w.add(finding{
			kind: kind, namespace: w.Namespace, what: "the spelling of spec." + field, fate: refused,
			text: "the meaning is the same", verb: "patch", flags: patchFlags(field, plain),
		}, name)
	}
}

func (w *wayBack) needsEdit(kind, name string, modes []string, what, remedy string) {
	if slices.Contains(modes, w.mode) {
		w.add(finding{kind: kind, namespace: w.Namespace, what: what, fate: needsEdit, text: remedy}, name)
	}
}

func (w *wayBack) add(f finding, name string) {
	if len(w.names[f]) == 0 {
		w.findings = append(w.findings, f)
	}
	w.names[f] = append(w.names[f], name)
}

func (f finding) problem(names []string) Problem {
	names = lb.SortedSet(names)
	objects := resourceOf(f.kind)
	for _, name := range names {
		objects += " " + ShellWord(name)
	}
	effect := "refuse"
	if f.fate == ignored {
		effect = "ignore"
	}
	p := Problem{Message: fmt.Sprintf("MetalLB would %s %s in %s %s", effect, f.what, f.kind, lb.JoinNames(names))}
	if f.fate == needsEdit {
		p.Remedy = f.text
		p.Command = GetCommand(ShellWord(f.namespace), objects+" -o yaml")
		return p
	}
	p.Remedy = "Run the command, and change your files, too. Afterwards, " + f.text + "."
	p.Fix = fmt.Sprintf("kubectl -n %s %s %s%s", ShellWord(f.namespace), f.verb, objects, f.flags)
	return p
}

// patchFlags returns the flags of "kubectl patch" that set a field of the spec. Nil removes it.
func patchFlags(field string, value []string) string {
	patch, _ := json.Marshal(map[string]any{"spec": map[string]any{field: value}}) // only strings
	return " --type merge -p " + ShellWord(string(patch))
}

var plainWord = regexp.MustCompile(`^[\w.,:/=-]+$`)

// ShellWord quotes a text for a POSIX shell, unless it has only ordinary characters.
func ShellWord(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
