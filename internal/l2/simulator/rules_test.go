package simulator

import (
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var removeRules = flag.Bool("rules", false, "compile the simulator without each rule, and check that an invariant breaks")

// rules lists the rules in ARCHITECTURE.md. Replacing "code" with "without" in a file of package ownership removes the rule.
var rules = []struct{ name, file, code, without string }{
	{"the owner answers", "holds.go", "case e.announces && target != nil:", "case false:"},
	{"a holder answers unicast requests", "holds.go", "case a.heldBy(m.me) && e.owner != m.me:", "case false:"},
	{"the owner is quiet while there is another holder", "holds.go", "if a.holders() == 1 && (", "if ("},
	{"a failed holder causes a burst", "holds.go", "reason := m.failure(h.node, a, e)", `reason := lb.Reason("")`},
	{"a new MAC address ends a hold", "holds.go", "newMAC := h.node.newMACs != nil &&", "newMAC := false &&"},
	{"a terminating pod ends a hold", "holds.go", `if reason == "" && !e.pending &&`, "if false &&"},
	{"the drain time ends all other holds", "holds.go", "drained := m.drained(a, e)", "drained := false"},
	{"the owner stands in for an absent holder", "holds.go", "if m.absent(h.node, a, e) || h.node", "if h.node"},
	{"the owner waits for its kube-proxy", "services.go", "s.Pending && e.owner == m.me", "false"},
	{"speakers exchange their holders", "exchange.go", "m.merge(a, h, s.From, starting)", ""},
	{"unknown holders may be any node", "exchange.go", "m.assumeHolders()", ""},
	{"an unheard burst does not count", "holds.go", "m.forgetEnded(a, m.cannotMove(a))", "m.forgetEnded(a, false)"},
	{"owners refresh after a failure or a return", "machine.go", "return &m.out", "m.out.Refresh = false; return &m.out"},
	{"missed pings are a failure", "rounds.go", "case m.now-p.silentSince >= m.patience(p):", "case false:"},
	{"another speaker can refute a failure", "messages.go", "m.refute(message.Works)", ""},
	{"the pause tolerance counts", "self.go", "d.Tolerance = m.cluster.Tolerance", ""},
	{"missing speakers count while gossip fails here", "speakers.go", "return m.deaf() || l != nil &&", "return false &&"},
	{"a claim takes the address while gossip fails here", "exchange.go", "a.yieldTo = n", ""},
	{"a link is blocked until somebody answers", "links.go", "case l.state == blocked && m.before(l.until):", "case false:"},
	{"speakers report a dead node", "witness.go", "all = append(all, n.silence)", ""},
	{"the answers of a proxy do not count", "../conflict/identities.go", "d.askForDecoys(q, sample)", ""},
	{"a machine that answers for a node is that node", "../conflict/identities.go", "d.askForNodes(q, sample)", ""},
	{"the owner asks for its addresses from time to time", "../conflict/watched.go", "d.askLater(w.addresses...)", ""},
	{"a link can be cut off", "links.go", "case l.state >= cutOff && m.isCutOff(l):", "case false:"},
}

var violated = regexp.MustCompile(`invariant \d is violated: .*`)

// Without -rules, the test only checks that the table still matches the code.
func TestEachRuleIsNeeded(t *testing.T) {
	for _, rule := range rules {
		t.Run(rule.name, func(t *testing.T) {
			file, err := filepath.Abs(filepath.Join("..", "ownership", rule.file))
			if err != nil {
				t.Fatal(err)
			}
			code, err := os.ReadFile(file)
			if n := strings.Count(string(code), rule.code); err != nil || n != 1 {
				t.Fatalf("%s contains %q %d times, want once; error: %v", rule.file, rule.code, n, err)
			}
			if !*removeRules {
				return
			}
			output := runWith(t, file, strings.Replace(string(code), rule.code, rule.without, 1))
			if !violated.MatchString(output) {
				t.Fatalf("no invariant breaks without this rule:\n%s", output)
			}
			t.Log(violated.FindString(output))
		})
	}
}

// runWith runs the scenarios of "make test" with another content of a file, and returns the output.
func runWith(t *testing.T, file, content string) string {
	t.Helper()
	changed, overlay := filepath.Join(t.TempDir(), "changed.go"), filepath.Join(t.TempDir(), "overlay.json")
	text, err := json.Marshal(map[string]map[string]string{"Replace": {file: changed}})
	if err != nil {
		t.Fatal(err)
	}
	for name, data := range map[string][]byte{changed: []byte(content), overlay: text} {
		if err := os.WriteFile(name, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	output, _ := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-overlay", overlay, "-failfast", "-run", "^Test(EverydaySequences|RandomScenarios)$").CombinedOutput()
	return string(output)
}
