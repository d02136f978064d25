package report

// This file speaks the text protocol of commit 3a6cdd68, and reads the missing guards of 68cd8a84. Its texts are spelled out here and not shared with
// conditions.go, so that a test notices when a condition is reworded. The parsers skip what they cannot read.

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// requestAnnotation holds a request, such as "7 192.0.2.1,192.0.2.2".
const requestAnnotation = "metallb.io/probe"

// LegacyRequestPatch is like [RequestPatch] for a speaker whose report is not [Node.Typed]. The pace of the request is lost.
func LegacyRequestPatch(r lb.ProbeRequest) []byte {
	addresses := encodeList(r.Addresses, lb.MaxProbes, encodeAddress)
	return annotationPatch(fmt.Sprint(r.ID, " ", strings.Join(addresses, ",")))
}

// HasLegacyRequest reports whether an object has the annotation that [LegacyRequestPatch] sets.
func HasLegacyRequest(state *v1beta1.ConfigurationState) bool {
	return metav1.HasAnnotation(state.ObjectMeta, requestAnnotation)
}

// LegacyRemovalPatch returns the merge patch that removes that annotation.
func LegacyRemovalPatch() []byte { return annotationPatch(nil) }

func annotationPatch(value any) []byte {
	return mergePatch("metadata", map[string]any{"annotations": map[string]any{requestAnnotation: value}})
}

func parseRequest(text string) lb.ProbeRequest {
	number, list, _ := strings.Cut(text, " ")
	id, err := strconv.ParseUint(number, 10, 64)
	if err != nil {
		return lb.ProbeRequest{}
	}
	return newRequest(id, strings.Split(list, ","))
}

// parseConditions reads a report that has no fields.
func parseConditions(conditions []metav1.Condition) Node {
	message := func(reason lb.Reason) string {
		if c := meta.FindStatusCondition(conditions, string(reason)); c != nil {
			return c.Message
		}
		return ""
	}
	n := Node{
		ProxyDown:      message(lb.ProxyFailed) != "",
		Signs:          fitness.ReleasedSigns(message(lb.ProxyFailed) != ""),
		Unforwarded:    Node{}.firstOfEachNetwork(parseList(message(lb.NodeMisconfigured), "\n", maxNetworks, parseUnforwarded)),
		Host:           parseHost(message(lb.HostReport)),
		Gateways:       parseList(message(lb.Gateways), ",", maxItems, lb.ParseAddress),
		PauseTolerance: parsePauseTolerance(message(lb.PauseTolerance)),
		Silences:       parseList(message(lb.SilentNodes), "\n", maxSilences, parseSilence),
		Conflicts:      parseList(message(lb.AddressConflicts), "\n", lb.MaxConflicts, parseConflict),
		Probe:          parseProbe(message(lb.Probed)),
	}
	connected := meta.FindStatusCondition(conditions, string(lb.Connected))
	if connected == nil {
		return n
	}
	n.Links = &Links{Networks: []lb.Network{}, Lost: parseNetworks(strings.TrimPrefix(message(lb.NetworksLost), "no connection on "))}
	if connected.Status == metav1.ConditionTrue {
		n.Links.Networks = parseNetworks(connected.Message)
	}
	if text := message(lb.ForwardingOff); text != "" {
		n.Links.NotForwarding = strings.Split(strings.TrimPrefix(text, "these sysctls are 0: "), ", ")
	}
	return n
}

// parseList returns the first items of a text that can be read.
func parseList[T any](text, separator string, limit int, parse func(string) (T, bool)) (out []T) {
	for item := range strings.SplitSeq(text, separator) {
		value, valid := parse(item)
		if valid && len(out) < limit {
			out = append(out, value)
		}
	}
	return out
}

// parseNetworks reads "eth0 192.0.2.0/24, eth0 2001:db8::/64". It returns nil, which means unknown, unless it can read all networks.
func parseNetworks(text string) (out []lb.Network) {
	for item := range strings.SplitSeq(text, ", ") {
		n, valid := parseNetwork(item)
		if !valid {
			return nil
		}
		out = append(out, n)
	}
	return out
}

func parseNetwork(text string) (lb.Network, bool) {
	link, prefix, _ := strings.Cut(text, " ")
	return decodeNetwork(v1beta1.NetworkReport{Interface: link, Prefix: prefix})
}

var notForwarded = regexp.MustCompile(`packets for (\S+) are not forwarded`)

func parseUnforwarded(line string) (Unforwarded, bool) {
	found := notForwarded.FindStringSubmatch(line)
	if found == nil {
		return Unforwarded{}, false
	}
	return decodeUnforwarded(v1beta1.UnforwardedReport{Address: found[1], Message: line})
}

func parsePauseTolerance(text string) *PauseTolerance {
	value, origin, _ := strings.Cut(text, ": ")
	duration, err := time.ParseDuration(value)
	if err != nil {
		return nil
	}
	return &PauseTolerance{Duration: duration, Origin: origin}
}

// parseSilence reads "b is silent for 55ms" and "b answers again".
func parseSilence(line string) (lb.Silence, bool) {
	if node, over := strings.CutSuffix(line, " answers again"); over {
		return lb.Silence{Node: lb.NodeName(node), Over: true}, true
	}
	node, value, _ := strings.Cut(line, " is silent for ")
	duration, err := time.ParseDuration(value)
	return lb.Silence{Node: lb.NodeName(node), For: duration}, err == nil && duration >= 0
}

// parseConflict reads "192.0.2.1 is used by 02:00:00:00:00:01", which may end in " of node b".
func parseConflict(line string) (lb.Conflict, bool) {
	address, machine, _ := strings.Cut(line, " is used by ")
	mac, node, _ := strings.Cut(machine, " of node ")
	return decodeConflict(v1beta1.ConflictReport{Address: address, MAC: mac, Node: node})
}

// parseProbe reads "request 7" or "no request yet", followed by a line for each finding.
func parseProbe(text string) *lb.ProbeResult {
	if text == "" {
		return nil
	}
	first, findings, _ := strings.Cut(text, "\n")
	id, _ := strconv.ParseUint(strings.TrimPrefix(first, "request "), 10, 64)
	return &lb.ProbeResult{
		ID:      id,
		Used:    parseList(findings, "\n", lb.MaxConflicts, parseConflict),
		Proxies: parseList(findings, "\n", maxItems, parseProxy),
	}
}

func parseProxy(line string) (string, bool) {
	mac, found := strings.CutSuffix(line, " answers for every address")
	return mac, found && isMAC(mac)
}

// parseHost reads one fact from each line.
func parseHost(text string) *lb.Host {
	if text == "" {
		return nil
	}
	h := &lb.Host{}
	lines := strings.SplitN(text, "\n", maxItems+1)
	for _, line := range lines[:min(len(lines), maxItems)] {
		parseHostLine(h, line)
	}
	return h
}

func parseHostLine(h *lb.Host, line string) {
	switch kind, rest, _ := strings.Cut(line, " "); {
	case line == "kube-proxy uses IPVS":
		h.IPVS = true
	case line == "flag --ignore-exclude-lb":
		h.IgnoresExcludeLabel = true
	case kind == "network":
		if n, valid := parseNetwork(rest); valid {
			h.Networks = append(h.Networks, n.Masked())
		}
	case kind == "translated":
		if a, valid := lb.ParseAddress(strings.TrimPrefix(rest, "address ")); valid {
			h.Translated = append(h.Translated, a)
		}
	case kind == "port":
		protocol, value, _ := strings.Cut(rest, "/")
		if number, err := strconv.ParseUint(value, 10, 16); err == nil {
			h.Ports = append(h.Ports, lb.Port{Protocol: protocol, Number: uint16(number)})
		}
	}
}

// parseMissingGuards reads the report of a controller up to commit 68cd8a84, or of any controller while the CRD lacks status.controller.
func parseMissingGuards(states []v1beta1.ConfigurationState) Controller {
	const paused = "cannot read from the pods in kube-system which address the API server has"
	for i := range states {
		if c := meta.FindStatusCondition(states[i].Status.Conditions, "guardMissing"); c != nil {
			return Controller{MissingGuards: strings.Split(c.Message, "\n"), AssignmentPaused: strings.Contains(c.Message, paused)}
		}
	}
	return Controller{}
}
