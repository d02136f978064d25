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

// rules lists the rules of the packages ownership, conflict and plan. Replacing "code" with "without" in a file removes the rule.
var rules = []struct{ name, file, code, without string }{
	{"the owner answers", "ownership/answers.go", "case e.announces && target != nil:", "case false:"},
	{"a holder answers unicast requests", "ownership/answers.go", "case a.heldBy(m.me) && e.owner != m.me:", "case false:"},
	{"the owner is quiet while there is another holder", "ownership/answers.go", "if a.holders() != 1 || m.now", "if m.now"},
	{"a failed holder causes a burst", "ownership/holds.go", "reason := m.failure(h.node, a, e)", `reason := lb.Reason("")`},
	{"a new MAC address ends a hold", "ownership/holds.go", "newMAC := h.node.newMACs != nil &&", "newMAC := false &&"},
	{"a terminating pod ends a hold", "ownership/holds.go", `if reason == "" && m.mustLeavePod`, "if false && m.mustLeavePod"},
	{"the drain time ends all other holds", "ownership/holds.go", "drained := m.now >= drainEnds", "drained := false"},
	{"the owner stands in for an absent holder", "ownership/holds.go", "if m.absent(h.node, a, e) {", "if false {"},
	{"the owner waits for its kube-proxy", "ownership/services.go", "s.Pending && e.owner == m.me", "false"},
	{"speakers exchange their holders", "ownership/exchange.go", "m.merge(a, h, s.From, starting)", ""},
	{"unknown holders may be any node", "ownership/exchange.go", "m.assumeHolders()", ""},
	{"an unheard burst does not count", "ownership/holds.go", "m.forgetEnded(a, m.cannotMove(a, e))", "m.forgetEnded(a, false)"},
	{"owners refresh after a failure or a return", "ownership/machine.go", "return &m.out", "m.out.Refresh = false; return &m.out"},
	{"missed pings are a failure", "ownership/rounds.go", "case m.now-p.silentSince >= m.patience(p):", "case false:"},
	{"another speaker can refute a failure", "ownership/messages.go", "m.refute(message.Works)", ""},
	{"the pause tolerance counts", "ownership/self.go", "d.Tolerance = m.cluster.Tolerance", ""},
	{"missing speakers count while gossip fails here", "ownership/speakers.go", "gossipFails(n *node) bool {", "gossipFails(n *node) bool { return false"},
	{"a claim takes the address while gossip fails here", "ownership/exchange.go", "a.yieldTo = n", ""},
	{"a link is blocked until somebody answers", "ownership/links.go", "case l.state == blocked && m.now < l.until:", "case false:"},
	{"speakers report a dead node", "ownership/witness.go", "all = append(all, n.silence)", ""},
	{"the answers of a proxy do not count", "conflict/identities.go", "d.askForDecoys(q, sample)", ""},
	{"a machine that answers for a node is that node", "conflict/identities.go", "d.askForNodes(q, sample)", ""},
	{"the owner asks for its addresses from time to time", "conflict/watched.go", "d.askLater(w.addresses...)", ""},
	{"a probe needs all its links", "conflict/probes.go", "len(links) == 0 || slices.ContainsFunc(links, fails)", "len(links) == 0 || false && slices.ContainsFunc(links, fails)"},
	{"an unknown machine may be a speaker", "ownership/conflicts.go", "if !m.mayComeFromSpeaker(e) {", "if true {"},
	{"an inquiry keeps the identities that it needs", "conflict/watched.go", " && !d.inquiry.hasAnswerOf(mac)", ""},
	{"an owner knows its own lost link", "../plan/reach.go", "concerned = []lb.NodeName{owner}", "concerned = nil"},
	{"each path gets its own check", "ownership/rounds.go", "if p.covered && !gossipDecides {", "if false {"},
	{"the neighbor table corrects an old MAC address", "ownership/paths.go", "return n.outOfTouch &&", "return false &&"},
	{"few speakers are asked again and again", "ownership/rounds.go", "len(m.peers) <= fewPeers", "false"},
	{"a proxy may have stopped while its speaker was silent", "ownership/grades.go", "ObserveSilence(!n.standing.speaks || m.deaf(),", "ObserveSilence(false,"},
	{"an owner without the API server may have sent no burst", "ownership/bursts.go", "return wasStale &&", "return false && wasStale &&"},
	{"a burst that is told is not repeated", "ownership/bursts.go", "if h.BurstAge > 0 {", "if false {"},
	{"a holder does not count on the owner's burst", "ownership/answers.go", "case m.lingers(a, e):", "case false:"},
	{"no drain ends on a stale view", "ownership/holds.go", "if m.me.viewMayBeStale() {", "if false {"},
	{"a speaker that has hung keeps quiet", "ownership/rejoin.go", "if slept &&", "if false && slept &&"},
	{"a short ownership is told", "ownership/holds.go", "mayBeUnseen := m.now < a.ownedAt+overlapTime", "mayBeUnseen := false"},
	{"a new speaker sends the bursts that are owed", "ownership/exchange.go", "if h.Stranded && starting {", "if false {"},
	{"a State ends the yield to a claim", "ownership/holds.go", "talksAgain := !m.deaf() && a.yieldTo.toldAt > a.yieldedAt", "talksAgain := false"},
	{"paths count again when a firewall is gone", "ownership/rounds.go", "p.known = p.known || p.filtered", ""},
	{"a doubtful node attracts no clients", "../plan/fitness.go", "among[i].score -= doubtfulPenalty", ""},
	{"a doubtful node keeps its clients", "../plan/loss.go", "v.Grade == fitness.Unfit &&", "v.Grade != fitness.Fit &&"},
	{"a change outdates stale rules", "ownership/services.go", "m.recordChange(s, e.ServiceEndpoints)", ""},
	{"a speaker without the API server follows advice", "ownership/exchange.go", "n.receiveAdvice(s.Advice)", ""},
	{"an old speaker gets no address that it does not see", "ownership/standing.go", "v.Released = append(v.Released, n.Name)", ""},
	{"an address goes to its home", "../plan/spread.go", "loads[home] = -1", ""},
	{"a link can be cut off", "ownership/links.go", "case l.state >= cutOff && m.isCutOff(l):", "case false:"},
}

var violated = regexp.MustCompile(`invariant \d+ is violated: .*|the exemption .* is needed`)

// Without -rules, the test only checks that the table still matches the code.
func TestEachRuleIsNeeded(t *testing.T) {
	for _, rule := range rules {
		t.Run(rule.name, func(t *testing.T) {
			file, err := filepath.Abs(filepath.Join("..", rule.file))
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
	changed := filepath.Join(t.TempDir(), "changed.go")
	overlay := filepath.Join(t.TempDir(), "overlay.json")
	text, err := json.Marshal(map[string]map[string]string{"Replace": {file: changed}})
	if err != nil {
		t.Fatal(err)
	}
	for name, data := range map[string][]byte{changed: []byte(content), overlay: text} {
		if err := os.WriteFile(name, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	output, _ := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-overlay", overlay, "-failfast", "-run", "^Test(Everyday|Harmless|ClientsLeave|Stored|Random)").CombinedOutput()
	return string(output)
}
