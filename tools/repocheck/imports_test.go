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

// rule limits which other packages of Herald a package may import. Every package may import internal/version, and every package that is not
// pure may import internal/wake.
type rule struct {
	mayImport []string
	// reason explains why the package may not import more.
	reason string
	// pure means that the result of the package depends only on its arguments: no goroutine, clock, logger or client.
	pure bool
}

const (
	valueTypes   = "most packages use its value types, so it can import none of them"
	pureDecision = "it computes its results from values only; move the type to internal/lb instead"
	ioPackage    = "it does I/O for one purpose; only controller and speaker connect such packages"
	program      = "the controller assigns addresses, the speaker announces them; the controller uses internal/plan to explain why a Service is not announced"
	independent  = "many packages use it, so it must not depend on others"
	plugin       = "it only reads objects and prints results; the logic belongs in internal/diagnosis"
	processSetup = "it sets up both programs and knows nothing about load balancing"
)

var (
	apis   = []string{"api/v1beta1", "api/v1beta2"}
	common = []string{"internal/access", "internal/kube", "internal/logging", "internal/metrics", "internal/process", "internal/link"}
	core   = []string{"internal/lb", "internal/config"}
)

// rules is the table of packages in ARCHITECTURE.md.
var rules = map[string]rule{
	"api":         {reason: independent},
	"config":      {reason: independent},
	"api/v1beta1": {reason: independent},
	"api/v1beta2": {reason: independent, mayImport: []string{"api/v1beta1"}},

	"internal/lb":       {reason: valueTypes, pure: true},
	"internal/config":   {reason: pureDecision, pure: true, mayImport: slices.Concat(apis, []string{"internal/lb"})},
	"internal/deadpods": {reason: pureDecision, pure: true, mayImport: []string{"internal/lb"}},
	"internal/ipam":     {reason: pureDecision, pure: true, mayImport: []string{"internal/lb"}},
	"internal/plan":     {reason: pureDecision, pure: true, mayImport: []string{"api/v1beta1", "internal/lb"}},

	"internal/ownership":           {reason: pureDecision, pure: true, mayImport: []string{"internal/lb", "internal/plan"}},
	"internal/ownership/simulator": {reason: pureDecision, pure: true, mayImport: []string{"internal/lb", "internal/plan", "internal/ownership", "internal/deadpods"}},
	"internal/ownership/driver": {
		reason:    "it only passes events to internal/ownership and carries out the actions",
		mayImport: []string{"internal/lb", "internal/ownership", "internal/layer2", "internal/link", "internal/members", "internal/neighbors"},
	},

	"internal/apiaddress": {reason: pureDecision, pure: true, mayImport: []string{"internal/lb", "internal/plan", "internal/ownership"}},
	"internal/apiaddress/member": {
		reason: "it provides the address of the API server, so it must work without one",
		mayImport: []string{
			"internal/lb", "internal/apiaddress", "internal/ownership", "internal/ownership/driver", "internal/layer2", "internal/link", "internal/members",
			"internal/redirect", "internal/logging", "internal/metrics", "internal/process",
		},
	},

	"internal/plan/scenarios": {reason: "it has only tests"},

	"internal/diagnosis": {reason: pureDecision, pure: true, mayImport: slices.Concat(apis, core, []string{"internal/ipam", "internal/plan", "internal/apiaddress"})},

	"internal/clusterreader": {reason: "it only reads objects; the logic belongs in internal/diagnosis", mayImport: []string{"api/v1beta1", "internal/lb", "internal/config", "internal/diagnosis", "internal/kube", "internal/access"}},
	"internal/statuspage":    {reason: "it only shows the results of internal/diagnosis", mayImport: []string{"internal/lb", "internal/diagnosis", "internal/clusterreader"}},

	"internal/kube":    {reason: ioPackage, mayImport: slices.Concat(apis, []string{"internal/lb", "internal/config", "internal/deadpods", "internal/access"})},
	"internal/webhook": {reason: ioPackage, mayImport: slices.Concat(apis, []string{"internal/lb", "internal/config", "internal/access"})},
	"internal/leader":  {reason: ioPackage, mayImport: []string{"internal/access"}},
	"internal/layer2":  {reason: ioPackage, mayImport: []string{"internal/lb"}},
	"internal/link":    {reason: ioPackage, mayImport: []string{"internal/lb"}},
	"internal/bgp":     {reason: ioPackage, mayImport: []string{"internal/lb"}},
	"internal/bfd":     {reason: ioPackage, mayImport: []string{"internal/lb"}},
	"internal/members": {reason: ioPackage, mayImport: []string{"internal/datagram"}},

	"internal/neighbors": {reason: ioPackage, mayImport: []string{"internal/datagram"}},
	"internal/redirect":  {reason: ioPackage},
	"internal/arpquery":  {reason: ioPackage},

	"internal/access":   {reason: independent},
	"internal/logging":  {reason: independent},
	"internal/metrics":  {reason: independent},
	"internal/version":  {reason: independent},
	"internal/wake":     {reason: independent},
	"internal/datagram": {reason: independent},
	"internal/nstest":   {reason: independent},
	"internal/process":  {reason: processSetup, mayImport: []string{"internal/access", "internal/logging", "internal/metrics"}},

	"controller": {reason: program, mayImport: slices.Concat(apis, core, common,
		[]string{"internal/deadpods", "internal/ipam", "internal/leader", "internal/plan", "internal/statuspage", "internal/webhook"})},
	"speaker": {reason: program, mayImport: slices.Concat(apis, core, common,
		[]string{"internal/plan", "internal/layer2", "internal/bgp", "internal/bfd", "internal/members", "internal/ownership", "internal/ownership/driver", "internal/apiaddress/member"})},
	"cmd/kubectl-herald": {reason: plugin, mayImport: slices.Concat(apis, []string{"internal/lb", "internal/config", "internal/plan", "internal/diagnosis", "internal/clusterreader", "internal/statuspage", "internal/kube", "internal/webhook", "internal/access", "internal/arpquery", "internal/apiaddress"})},
}

// impure lists packages whose results depend on more than their arguments. A pure package must not import them.
var impure = []string{"net/http", "os", "github.com/go-kit/log", "k8s.io/client-go", "sigs.k8s.io/controller-runtime"}

// wrapped maps a module to the only package that may import it, so that the module is easy to replace.
var wrapped = map[string]string{
	"github.com/osrg/gobgp":           "internal/bgp",
	"github.com/hashicorp/memberlist": "internal/members",
	"github.com/google/nftables":      "internal/redirect",
}

func TestImports(t *testing.T) {
	for _, pkg := range packages(t) {
		rule, ok := rules[pkg.name()]
		if !ok {
			t.Errorf("package %s has no rule: add one here and in the table of ARCHITECTURE.md", pkg.name())
			continue
		}
		for _, imported := range pkg.Imports {
			if violation := rule.violation(pkg.name(), imported); violation != "" {
				t.Error(violation)
			}
		}
	}
}

// violation returns what is wrong with an import, or "".
func (r rule) violation(importer, imported string) string {
	if local, ok := strings.CutPrefix(imported, module+"/"); ok {
		if local == "internal/version" || local == "internal/wake" && !r.pure || slices.Contains(r.mayImport, local) {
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

// within returns a function that reports whether the imported package is at a given path or below that path.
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
		"an I/O package imports another I/O package":      {"internal/layer2", module + "/internal/link", true},
		"the controller imports a package of the speaker": {"controller", module + "/internal/layer2", true},
		"a pure package uses the API server":              {"internal/ipam", "k8s.io/client-go/kubernetes", true},
		"a pure package uses files":                       {"internal/plan", "os", true},
		"the speaker imports memberlist":                  {"speaker", "github.com/hashicorp/memberlist", true},
		"the speaker imports gobgp":                       {"speaker", "github.com/osrg/gobgp/v4/pkg/server", true},
		"a pure package imports internal/lb":              {"internal/plan", module + "/internal/lb", false},
		"any package imports the version":                 {"internal/metrics", module + "/internal/version", false},
		"an I/O package imports internal/wake":            {"internal/layer2", module + "/internal/wake", false},
		"a pure package imports internal/wake":            {"internal/plan", module + "/internal/wake", true},
		"an I/O package uses the operating system":        {"internal/layer2", "os", false},
		"internal/bgp imports gobgp":                      {"internal/bgp", "github.com/osrg/gobgp/v4/pkg/server", false},
		"a pure package imports osmosis, which is not os": {"internal/plan", "osmosis", false},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			violation := rules[test.importer].violation(test.importer, test.imported)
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

// listed is the output of go list -json. It omits the imports of test files, because the rules do not apply to tests.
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
