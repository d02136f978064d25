package main

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
)

// limit is a row of the page whose number comes from a constant.
type limit struct {
	where, what, constant, unit, beyond string
}

// What happens to input beyond a limit.
const (
	refused    = "The API server refuses the object."
	noStart    = "The program does not start."
	planFails  = "`plan` fails, and says why."
	notListed  = "The rest is not listed."
	unchecked  = "The webhook's `failurePolicy` decides: by default, the change is accepted unchecked."
	noRequest  = "The request is invalid, and the Service gets an event."
	noSecond   = "The pools concerned have no second chance there."
	ignoreRest = "Herald ignores the rest."
)

// communityBytes is a unit that the page converts to numbers of communities, as the messages do.
const communityBytes = "bytes of communities"

var codeLimits = []limit{
	{
		"BGPAdvertisement", "the communities of one route, from all advertisements", "lb.MaxCommunityBytes", communityBytes,
		"The newer advertisement is invalid. With `serviceSelectors`, the route is not sent.",
	},
	{"BGPPeer", "a password", "config.maxPassword", "bytes", "The BGPPeer is invalid."},
	{
		"BGPPeer", "default gateways of one node", "plan.MaxGateways", "",
		"The others get no session, and the BGPPeer says so.",
	},
	{
		"any of these objects", "its last valid version", "config.maxStored", "bytes",
		"The version is not stored, so it is lost when Herald restarts.",
	},
	{"any of these objects", "problems", "config.maxProblems", "", notListed},
	{
		"status of a pool", "reserved addresses", "config.maxReserved", "",
		"The oldest are not listed, so a new leader does not know them.",
	},
	{"status of a pool", "addresses in quarantine", "config.maxQuarantined", "", notListed},
	{
		"IPAddressPool", "addresses of one family in quarantine", "ipam.maxQuarantine", "",
		"The pool assigns no new address of that family.",
	},
	{"webhook", "a request", "webhook.maxSize", "bytes", unchecked},
	{"webhook", "connections of one client", "webhook.maxConnections", "", unchecked},
	{
		"webhook", "CPU time for reviews, each second", "webhook.reviewShare", "ms",
		"Reviews wait. After the webhook's timeout, its `failurePolicy` decides.",
	},
	{"webhook", "further CPU time for each stored change", "webhook.editShare", "ms", "The same."},
	{"Service", "addresses of one family, in `loadBalancerIPs` or `address-count`", "lb.MaxAddresses", "", noRequest},
	{"Service", "`spec.externalIPs`", "kube.maxExternalIPs", "items", ignoreRest},
	{
		"Service", "the annotation `last-addresses`", "kube.maxLastAddresses", "bytes",
		"Herald ignores the annotation.",
	},
	{"Service", "nodes whose addresses it lists", "ipam.MaxListedNodes", "", notListed},
	{
		"Node", "the annotation `pause-tolerance`", "liveness.MaxTolerance", "s",
		"The annotation is invalid, and the speaker reports that.",
	},
	{"report of a speaker", "networks", "report.maxNetworks", "", notListed},
	{"report of a speaker", "silent nodes", "report.maxSilences", "", notListed},
	{"report of a speaker", "address conflicts", "lb.MaxConflicts", "", notListed},
	{"report of a speaker", "most other lists", "report.maxItems", "items", notListed},
	{"report of a speaker", "a message", "report.maxText", "characters", "The message is cut."},
	{
		"gossip", "the metadata of a node, with its networks", "liveness.maxMetadata", "bytes",
		"The speaker reports `tooManyNetworks`.",
	},
	{"gossip", "a message over TCP", "gossip.maxMessage", "bytes", "The speaker drops it."},
	{"BGP", "a message", "bgp.maxMessageLength", "bytes", "A longer one from the router ends the session."},
	{"BGP", "routers that announce themselves on one link", "bgp.maxRouters", "", ignoreRest},
	{
		"filter", "pairs of dead pod and port", "filter.MaxEndpoints", "",
		"Services get equal shares, so only the largest lose pairs.",
	},
	{"filter", "the delay of resets", "deadpods.MaxResetDelay", "s", noStart},
	{"second chance", "nodes that a pool's advertisements select in a subnet", "lb.MaxRingNodes", "", noSecond},
	{"second chance", "rings of one node", "secondchance.MaxRings", "", noSecond},
	{"second chance", "address ranges of one node", "secondchance.MaxRanges", "", noSecond},
	{"second chance", "notes of one node and IP family", "passing.MaxNotes", "", "Further silent clients get no reset."},
	{"second chance", "nudges of one node and IP family, each second", "passing.NudgeRate", "", "Resets come later."},
	{"second chance", "`--second-chance-wait`", "secondchance.MaxWait", "s", noStart},
	{"ping", "answers of one node, each second", "echo.maxAnswers", "", "Requests get no answer."},
	{"ping", "answers to one source, each second", "icmptap.maxResponsesForSender", "", "Requests get no answer."},
	{"`relayPacketTooBig`", "copies of one node, each second", "relay.maxCopies", "", "Errors are not relayed."},
	{"address of the API server", "further ports", "apiaddress.maxExtraPorts", "", noStart},
	{"address of the API server", "the file with the secret", "member.maxSecret", "bytes", noStart},
	{
		"`plan`", "all files, pipes and URLs, with their YAML aliases expanded", "kubectl-herald.maxInput", "bytes",
		planFails,
	},
	{"`plan`", "lines, keys or list items of one document", "kubectl-herald.maxEntries", "", planFails},
	{"`plan`", "objects of Herald's kinds", "kubectl-herald.maxConfiguration", "", planFails},
	{"`plan` with kustomize", "objects", "kubectl-herald.maxKustomizeObjects", "", planFails},
	{"`plan` with kustomize", "keys of one map", "kubectl-herald.maxKustomizeKeys", "", planFails},
}

// limits lists the limits of the CRDs, and then those of the programs.
func limits() (string, error) {
	crds, err := readCRDs(slices.Concat(writtenKinds, reportedKinds))
	if err != nil {
		return "", err
	}
	known, err := readConstants()
	if err != nil {
		return "", err
	}
	rows := table{{"where", "what", "at most", "beyond that"}}
	for _, crd := range crds[:len(writtenKinds)] {
		spec := storedVersion(crd).Schema.OpenAPIV3Schema.Properties["spec"]
		rows = append(rows, schemaLimits(crd.Spec.Names.Kind, "", spec)...)
	}
	for _, l := range codeLimits {
		n, err := known.value(l.constant)
		if err != nil {
			return "", err
		}
		rows = append(rows, []string{l.where, l.what, amount(n, l.unit), l.beyond})
	}
	const introduction = "These are the limits of what Herald reads. " +
		"[Objects](objects.md) has the ranges of numbers, such as ports and AS numbers.\n\n"
	return introduction + rows.String(), nil
}

// schemaLimits returns a row for each field below a schema that has a largest size.
func schemaLimits(kind, prefix string, schema apiextensionsv1.JSONSchemaProps) (rows table) {
	for _, name := range slices.Sorted(maps.Keys(schema.Properties)) {
		field := schema.Properties[name]
		var sizes []string
		if field.MaxItems != nil {
			sizes = append(sizes, amount(*field.MaxItems, "items"))
		}
		inner, mark := field, "."
		if field.Items != nil && field.Items.Schema != nil {
			inner, mark = *field.Items.Schema, "[]."
		}
		if inner.MaxLength != nil {
			sizes = append(sizes, amount(*inner.MaxLength, "characters"))
		}
		if len(sizes) > 0 {
			rows = append(rows, []string{kind, path(prefix + name), strings.Join(sizes, " of "), refused})
		}
		rows = append(rows, schemaLimits(kind, prefix+name+mark, inner)...)
	}
	return rows
}

// amount formats a number as the manual does: "100,000 items", or "16 MiB".
func amount(n int64, unit string) string {
	switch {
	case unit == communityBytes:
		return fmt.Sprintf("%d standard or %d large ones", n/4, n/12)
	case unit == "bytes" && n%(1<<20) == 0:
		return fmt.Sprintf("%d MiB", n>>20)
	case unit == "bytes" && n >= 64<<10:
		return fmt.Sprintf("%d KiB", n>>10)
	}
	text := strconv.FormatInt(n, 10)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return strings.TrimSpace(text + " " + unit)
}
