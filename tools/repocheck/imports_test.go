package repocheck

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/herald-lb/herald"

// rule limits which other packages of Herald a package may import. Every package may import
// internal/process/version, and every package that is not pure may import internal/process/wake.
type rule struct {
	mayImport []string
	// parts is the folder with the parts of a program. They may import each other.
	parts string
	// reason explains why the package may not import more.
	reason string
	// pure means that the result of the package depends only on its arguments: no goroutine, clock,
	// logger or client.
	pure bool
}

const (
	valueTypes   = "most packages use its value types, so it can import none of them"
	pureDecision = "it computes its results from values only; move the type to internal/lb instead"
	ioPackage    = "it does I/O for one purpose; only controller and speaker connect such packages"
	program      = "the controller assigns addresses, the speaker announces them; the controller uses internal/plan to explain why a Service is not announced"
	independent  = "many packages use it, so it must not depend on others"
	plugin       = "it only reads objects and prints results; the logic belongs in internal/diagnosis"
	privileged   = "it has NET_ADMIN, so it stays small and has no Kubernetes client"
	processSetup = "it sets up both programs and knows nothing about load balancing; what needs the API server belongs in internal/kube/startup"
)

var (
	apis   = []string{"api/v1beta1", "api/v1beta2"}
	common = []string{"internal/kube/access", "internal/kube/reporting", "internal/kube/startup", "internal/kube/transport", "internal/kube/status", "internal/kube", "internal/process/logging", "internal/process/metrics", "internal/process", "internal/net/link"}
	core   = []string{"internal/lb", "internal/fitness", "internal/config", "internal/report", "internal/report/event"}
)

// rules says what each package may import. The control loops of the controller and of the speaker
// have the rule of their program: see ruleOf.
var rules = map[string]rule{
	"api":         {reason: independent},
	"config":      {reason: independent},
	"api/v1beta1": {reason: independent},
	"api/v1beta2": {reason: independent, mayImport: []string{"api/v1beta1"}},

	"internal/lb":       {reason: valueTypes, pure: true},
	"internal/config":   {reason: pureDecision, pure: true, mayImport: slices.Concat(apis, []string{"internal/lb"})},
	"internal/deadpods": {reason: pureDecision, pure: true, mayImport: []string{"internal/lb"}},
	"internal/fitness":  {reason: pureDecision, pure: true, mayImport: []string{"internal/lb"}},
	"internal/ipam":     {reason: pureDecision, pure: true, mayImport: []string{"internal/lb", "internal/fitness"}},
	"internal/outlook":  {reason: pureDecision, pure: true, mayImport: []string{"api/v1beta1", "internal/lb", "internal/fitness", "internal/plan", "internal/report"}},
	"internal/plan":     {reason: pureDecision, pure: true, mayImport: []string{"internal/lb", "internal/fitness", "internal/report"}},
	"internal/report":   {reason: pureDecision, pure: true, mayImport: []string{"api/v1beta1", "internal/lb", "internal/fitness"}},

	"internal/secondchance": {reason: pureDecision, pure: true, mayImport: []string{"internal/lb", "internal/fitness"}},

	"internal/alive/liveness": {reason: pureDecision, pure: true, mayImport: []string{"internal/lb", "internal/plan"}},
	"internal/alive/gossip":   {reason: ioPackage, mayImport: []string{"internal/net/datagram"}},
	"internal/alive/ping":     {reason: ioPackage, mayImport: []string{"internal/net/datagram", "internal/net/rawpacket"}},

	"internal/l2/conflict":  {reason: pureDecision, pure: true, mayImport: []string{"internal/lb"}},
	"internal/l2/grading":   {reason: pureDecision, pure: true, mayImport: []string{"internal/lb", "internal/fitness", "internal/alive/liveness"}},
	"internal/l2/holders":   {reason: pureDecision, pure: true, mayImport: []string{"internal/lb"}},
	"internal/l2/ownership": {reason: pureDecision, pure: true, mayImport: []string{"internal/lb", "internal/fitness", "internal/plan", "internal/l2/conflict", "internal/alive/liveness", "internal/l2/grading", "internal/l2/holders"}},
	"internal/l2/simulator": {reason: pureDecision, pure: true, mayImport: []string{"internal/lb", "internal/fitness", "internal/plan", "internal/alive/liveness", "internal/l2/grading", "internal/l2/ownership", "internal/deadpods"}},
	"internal/l2/driver": {
		reason:    "it only passes events to internal/l2/ownership and carries out the actions",
		mayImport: []string{"internal/lb", "internal/alive/liveness", "internal/l2/grading", "internal/l2/ownership", "internal/l2/responder", "internal/net/link", "internal/alive/gossip", "internal/alive/ping"},
	},

	"internal/apiaddress": {reason: pureDecision, pure: true, mayImport: []string{"internal/lb", "internal/plan", "internal/l2/ownership"}},
	"internal/apiaddress/member": {
		reason: "it provides the address of the API server, so it must work without one",
		mayImport: []string{
			"internal/lb", "internal/apiaddress", "internal/alive/liveness", "internal/l2/ownership", "internal/l2/driver", "internal/l2/responder", "internal/net/link", "internal/alive/gossip",
			"internal/apiaddress/redirect", "internal/net/nft", "internal/process/logging", "internal/process/metrics", "internal/process",
		},
	},

	"internal/report/event": {reason: pureDecision, pure: true, mayImport: []string{"internal/lb"}},

	"internal/plan/scenarios": {reason: "it has only tests"},

	"internal/diagnosis": {reason: pureDecision, pure: true, mayImport: slices.Concat(apis, core, []string{"internal/ipam", "internal/plan", "internal/outlook", "internal/apiaddress", "internal/deadpods"})},

	"internal/diagnosis/doctor":        {reason: pureDecision, pure: true, mayImport: slices.Concat(apis, core, []string{"internal/diagnosis"})},
	"internal/diagnosis/prediction":    {reason: pureDecision, pure: true, mayImport: slices.Concat(apis, core, []string{"internal/diagnosis", "internal/ipam", "internal/plan"})},
	"internal/diagnosis/proposal":      {reason: pureDecision, pure: true, mayImport: slices.Concat(apis, core, []string{"internal/diagnosis"})},
	"internal/diagnosis/reach":         {reason: pureDecision, pure: true, mayImport: []string{"internal/lb", "internal/diagnosis"}},
	"internal/diagnosis/connect":       {reason: ioPackage, mayImport: []string{"internal/diagnosis/reach"}},
	"internal/diagnosis/diagnosistest": {reason: "it only builds input for tests", mayImport: []string{"api/v1beta1", "internal/lb", "internal/diagnosis"}},

	"internal/diagnosis/clusterreader": {reason: "it only reads objects; the logic belongs in internal/diagnosis", mayImport: []string{"api/v1beta1", "internal/lb", "internal/config", "internal/report", "internal/outlook", "internal/diagnosis", "internal/kube", "internal/kube/access"}},
	"internal/diagnosis/adoption":      {reason: "it only computes a proposal, with the code of the controller", mayImport: []string{"api/v1beta1", "internal/lb", "internal/config", "internal/ipam", "internal/kube", "internal/diagnosis", "internal/diagnosis/clusterreader"}},
	"internal/diagnosis/statuspage":    {reason: "it only shows the results of internal/diagnosis", mayImport: []string{"internal/lb", "internal/diagnosis", "internal/diagnosis/clusterreader"}},

	"internal/kube":               {reason: ioPackage, mayImport: slices.Concat(apis, []string{"internal/lb", "internal/config", "internal/report", "internal/report/event", "internal/kube/access", "internal/kube/status"})},
	"internal/controller/webhook": {reason: ioPackage, mayImport: slices.Concat(apis, []string{"internal/lb", "internal/config", "internal/kube/access", "internal/kube/status"})},
	"internal/kube/transport":     {reason: ioPackage, mayImport: []string{"internal/kube/access"}},
	"internal/kube/startup":       {reason: ioPackage, mayImport: []string{"internal/kube/access", "internal/kube/transport", "internal/process", "internal/process/logging"}},
	"internal/kube/reporting":     {reason: ioPackage, mayImport: slices.Concat(core, []string{"api/v1beta1", "internal/kube", "internal/kube/access", "internal/kube/status"})},
	"internal/kube/policy":        {reason: ioPackage, mayImport: []string{"api/v1beta1", "internal/kube"}},
	"internal/kube/status":        {reason: ioPackage, mayImport: []string{"internal/lb"}},
	"internal/controller/leader":  {reason: ioPackage, mayImport: []string{"internal/kube/access"}},
	"internal/l2/responder":       {reason: ioPackage, mayImport: []string{"internal/lb", "internal/net/rawpacket"}},
	"internal/net/linkevents":     {reason: ioPackage, mayImport: []string{"internal/lb", "internal/net/rawpacket"}},
	"internal/net/link":           {reason: ioPackage, mayImport: []string{"internal/lb", "internal/net/linkevents", "internal/net/rawpacket"}},
	"internal/bgp":                {reason: ioPackage, mayImport: []string{"internal/lb", "internal/net/linkevents"}},
	"internal/bfd":                {reason: ioPackage, mayImport: []string{"internal/lb", "internal/net/rawpacket"}},

	"internal/apiaddress/redirect": {reason: ioPackage, mayImport: []string{"internal/net/nft"}},
	"internal/net/nft":             {reason: ioPackage, mayImport: []string{"internal/net/rawpacket"}},
	"internal/filter":              {reason: privileged, mayImport: []string{"internal/net/nft", "internal/filter/wire", "internal/filter/conntrack"}},
	"internal/filter/passing":      {reason: privileged, mayImport: []string{"internal/net/nft", "internal/net/rawpacket", "internal/filter/vxlan", "internal/filter/wire", "internal/filter/conntrack"}},
	"internal/filter/conntrack":    {reason: privileged, mayImport: []string{"internal/net/nft"}},
	"internal/filter/vxlan":        {reason: privileged},
	"internal/filter/wire":         {reason: privileged},
	"cmd/herald-filter":            {reason: privileged, mayImport: []string{"internal/filter", "internal/filter/passing", "internal/process/logging"}},
	"internal/diagnosis/dhcpquery": {reason: ioPackage},
	"internal/diagnosis/arpquery":  {reason: ioPackage},

	"internal/kube/access":     {reason: independent},
	"internal/process/logging": {reason: independent},
	"internal/process/metrics": {reason: independent},
	"internal/process/version": {reason: independent},
	"internal/process/wake":    {reason: independent},
	"internal/net/datagram":    {reason: independent},
	"internal/net/rawpacket":   {reason: independent},
	"internal/net/nstest":      {reason: independent},
	"internal/process":         {reason: processSetup, mayImport: []string{"internal/process/logging", "internal/process/metrics"}},

	"controller": {reason: program, parts: "internal/controller/", mayImport: slices.Concat(apis, core, common,
		[]string{"internal/ipam", "internal/plan", "internal/outlook", "internal/deadpods", "internal/kube/policy", "internal/diagnosis/statuspage"})},
	"speaker": {reason: program, parts: "internal/speaker/", mayImport: slices.Concat(apis, core, common,
		[]string{"internal/plan", "internal/l2/responder", "internal/bgp", "internal/bfd", "internal/alive/gossip", "internal/alive/liveness", "internal/l2/grading", "internal/l2/ownership", "internal/l2/driver", "internal/alive/ping", "internal/apiaddress/member", "internal/deadpods", "internal/secondchance", "internal/filter", "internal/filter/passing", "internal/net/linkevents", "internal/net/rawpacket"})},
	"cmd/kubectl-herald": {reason: plugin, mayImport: slices.Concat(apis, []string{"internal/lb", "internal/config", "internal/plan", "internal/diagnosis", "internal/diagnosis/clusterreader", "internal/diagnosis/statuspage", "internal/kube", "internal/kube/policy", "internal/controller/webhook", "internal/kube/access", "internal/diagnosis/arpquery", "internal/diagnosis/dhcpquery", "internal/diagnosis/adoption", "internal/diagnosis/doctor", "internal/diagnosis/prediction", "internal/diagnosis/proposal", "internal/diagnosis/reach", "internal/diagnosis/connect", "internal/apiaddress"})},
}

// impure lists packages whose results depend on more than their arguments. A pure package must not
// import them.
var impure = []string{"net/http", "os", "github.com/go-kit/log", "k8s.io/client-go", "sigs.k8s.io/controller-runtime"}

// wrapped maps a module to the only package that may import it, so that the module is easy to replace.
var wrapped = map[string]string{
	"github.com/osrg/gobgp":           "internal/bgp",
	"github.com/hashicorp/memberlist": "internal/alive/gossip",
}

func TestImports(t *testing.T) {
	for _, pkg := range packages(t) {
		rule, ok := ruleOf(pkg.name())
		if !ok {
			t.Errorf("package %s has no rule: add one to the table in this file", pkg.name())
			continue
		}
		for _, imported := range pkg.Imports {
			if violation := rule.violation(pkg.name(), imported); violation != "" {
				t.Error(violation)
			}
		}
	}
}

// ruleOf returns the rule of a package. A package below internal/controller or internal/speaker is
// a part of that program, unless it has its own rule.
func ruleOf(name string) (rule, bool) {
	if r, ok := rules[name]; ok {
		return r, true
	}
	for _, program := range []string{"controller", "speaker"} {
		if r := rules[program]; strings.HasPrefix(name, r.parts) {
			return r, true
		}
	}
	return rule{}, false
}

// violation returns what is wrong with an import, or "".
func (r rule) violation(importer, imported string) string {
	if local, ok := strings.CutPrefix(imported, module+"/"); ok {
		if violation := upwards(importer, local); violation != "" {
			return violation
		}
		isForAll := local == "internal/process/version" || local == "internal/process/wake" && !r.pure
		isPart := r.parts != "" && strings.HasPrefix(local, r.parts)
		if isForAll || isPart || slices.Contains(r.mayImport, local) {
			return ""
		}
		return fmt.Sprintf("%s imports %s: %s", importer, local, r.reason)
	}
	if r.pure && slices.ContainsFunc(impure, within(imported)) {
		return fmt.Sprintf("%s imports %s: a pure package must not use a clock, logger, client or files", importer, imported)
	}
	for path, owner := range wrapped {
		if within(imported)(path) && importer != owner {
			return fmt.Sprintf("%s imports %s: only %s may import that module", importer, imported, owner)
		}
	}
	return ""
}

// within returns a function that reports whether the imported package is at a given path or below
// that path.
func within(imported string) func(path string) bool {
	return func(path string) bool {
		return imported == path || strings.HasPrefix(imported, path+"/")
	}
}

func TestForbiddenImports(t *testing.T) {
	tests := map[string]struct {
		importer, imported string
		forbidden          bool
	}{
		"internal/lb imports another package":             {"internal/lb", module + "/internal/plan", true},
		"an I/O package imports another I/O package":      {"internal/l2/responder", module + "/internal/net/link", true},
		"the controller imports a package of the speaker": {"controller", module + "/internal/l2/responder", true},
		"a part of the speaker imports the controller's":  {"internal/speaker/new", module + "/internal/controller/leader", true},
		"a part of the controller imports another":        {"internal/controller/new", module + "/internal/controller/leader", false},
		"a pure package uses the API server":              {"internal/ipam", "k8s.io/client-go/kubernetes", true},
		"internal/process imports a package of kube":      {"internal/process", module + "/internal/kube/access", true},
		"a pure package uses files":                       {"internal/plan", "os", true},
		"the speaker imports memberlist":                  {"speaker", "github.com/hashicorp/memberlist", true},
		"the speaker imports gobgp":                       {"speaker", "github.com/osrg/gobgp/v4/pkg/server", true},
		"a pure package imports internal/lb":              {"internal/plan", module + "/internal/lb", false},
		"any package imports the version":                 {"internal/process/metrics", module + "/internal/process/version", false},
		"an I/O package imports internal/process/wake":    {"internal/l2/responder", module + "/internal/process/wake", false},
		"a pure package imports internal/process/wake":    {"internal/plan", module + "/internal/process/wake", true},
		"an I/O package uses the operating system":        {"internal/l2/responder", "os", false},
		"internal/bgp imports gobgp":                      {"internal/bgp", "github.com/osrg/gobgp/v4/pkg/server", false},
		"a pure package imports osmosis, which is not os": {"internal/plan", "osmosis", false},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			rule, _ := ruleOf(test.importer)
			violation := rule.violation(test.importer, test.imported)
			if got := violation != ""; got != test.forbidden {
				t.Errorf("violation for %s importing %s: %q, want a violation: %t", test.importer, test.imported, violation, test.forbidden)
			}
		})
	}
}

func TestRulesNameExistingPackages(t *testing.T) {
	for name, rule := range rules {
		for _, imported := range rule.mayImport {
			if _, ok := rules[imported]; !ok {
				t.Errorf("%s may import %s, which has no rule", name, imported)
			}
		}
	}
}

// listed is the output of go list -json. It omits the imports of test files, because the rules do
// not apply to tests.
type listed struct {
	ImportPath string
	Imports    []string
}

// name returns the path of the package in the module.
func (p listed) name() string {
	return strings.TrimPrefix(p.ImportPath, module+"/")
}

func packages(t *testing.T) []listed {
	t.Helper()
	output, err := exec.CommandContext(t.Context(), "go", "list", "-e", "-json=ImportPath,Imports", "./...").Output()
	if err != nil {
		t.Fatalf("list the packages: %v", err)
	}
	var all []listed
	for decoder := json.NewDecoder(strings.NewReader(string(output))); ; {
		var pkg listed
		if err := decoder.Decode(&pkg); errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatalf("read the list of packages: %v", err)
		}
		all = append(all, pkg)
	}
}
