package nodefailure

import (
	"testing"
	"time"

	"github.com/go-kit/log"
	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/controller/clustertest"
	"github.com/herald-lb/herald/internal/controller/snapshot"
	"github.com/herald-lb/herald/internal/deadpods"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
	"github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/report"
)

// readyNodes returns ready Nodes with these names.
func readyNodes(names ...string) (nodes []corev1.Node) {
	for _, name := range names {
		node := corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}}
		node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: "True"}}
		nodes = append(nodes, node)
	}
	return nodes
}

// speakerState returns the ConfigurationState of a speaker with one condition.
func speakerState(node lb.NodeName, r report.Node) v1beta1.ConfigurationState {
	state := v1beta1.ConfigurationState{ObjectMeta: metav1.ObjectMeta{Name: "speaker-" + string(node), Labels: map[string]string{kube.LabelNodeName: string(node)}}}
	state.Status.Node = report.Encode(r, "")
	return state
}

func snapshotOfNodes(t *testing.T, nodes []corev1.Node, states ...v1beta1.ConfigurationState) *snapshot.Snapshot {
	t.Helper()
	c := clustertest.New(t)
	for _, node := range nodes {
		c.Create(&node)
	}
	for _, state := range states {
		c.Create(&state)
	}
	source := snapshot.NewSource(snapshot.Options{Logger: log.NewNopLogger(), Cache: c.API, API: c.API, Metrics: metrics.NewClient(prometheus.NewRegistry())})
	if err := source.Read(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	return source.Latest()
}

func TestANodeWithoutASpeakerIsNoWitness(t *testing.T) {
	var health nodeHealth
	nodes, now := readyNodes("a", "b", "tainted"), time.Now()
	s := snapshotOfNodes(t, nodes, speakerState("a", report.Node{}), speakerState("b", report.Node{}))
	afterWordOfA := func(at time.Time, word ...lb.Silence) map[lb.NodeName]ipam.Trouble {
		health.verdict = deadpods.Judge(readyAmong(nodes), s.Objects.Roster(), map[lb.NodeName][]lb.Silence{"a": word, "b": nil})
		troubles, _ := health.observe(s, at)
		return troubles
	}
	troubles := afterWordOfA(now, lb.Silence{Node: "b", For: time.Second})
	if troubles["b"] != silent || !troubles["tainted"].Unconfirmed {
		t.Errorf("troubles %+v, want b silent, and tainted unconfirmed", troubles)
	}
	troubles = afterWordOfA(now.Add(time.Second), lb.Silence{Node: "b", Over: true})
	if troubles["b"].Text != "" {
		t.Errorf("b is back, but has the trouble %+v", troubles["b"])
	}
	troubles = afterWordOfA(now.Add(snapshot.HostLife))
	if got := troubles["tainted"]; !got.Slight || got.Unconfirmed {
		t.Errorf("a node that has had no speaker for %s has the trouble %+v", snapshot.HostLife, got)
	}
}

func TestTheSurveyFollowsTheVerdict(t *testing.T) {
	d := NewDetector(Options{})
	d.Observe(snapshotOfNodes(t, readyNodes("a", "b", "c"), speakerState("a", report.Node{Signs: fitness.Signs{Proxy: fitness.Failed}})))
	d.health.setVerdict(deadpods.Verdict{Lost: []deadpods.Loss{{Node: "b", Silent: time.Second}}})
	counts := d.FindingMetrics()
	if !d.Survey().Dead["b"] || counts[string(lb.NodeDead)] != 1 || counts[string(lb.ProxyFailed)] != 1 {
		t.Errorf("survey %+v, counts %v", d.Survey(), counts)
	}
	d.health.setVerdict(deadpods.Verdict{Back: []lb.NodeName{"b"}})
	if dead := d.Survey().Dead; len(dead) > 0 {
		t.Errorf("dead nodes %v after the return", dead)
	}
}

func TestAllProgramsAgreeWhichNodesTakePart(t *testing.T) {
	nodes := readyNodes("plain", "labeled", "tainted")
	nodes[1].Labels = map[string]string{corev1.LabelNodeExcludeBalancers: ""}
	running := []lb.NodeName{"labeled", "plain"}
	for _, flag := range []bool{false, true} {
		var states []v1beta1.ConfigurationState
		var pods []corev1.Pod // their arguments do not show the flag, as with a wrapper script
		for _, node := range running {
			state := speakerState(node, report.Node{Host: &lb.Host{IgnoresExcludeLabel: flag}})
			states = append(states, state)
			pods = append(pods, corev1.Pod{
				ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"app": "metallb", "component": "speaker"}}, Spec: corev1.PodSpec{NodeName: string(node)},
				Status: corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: "True"}}},
			})
		}
		s := snapshotOfNodes(t, nodes, states...)
		troubles, _ := new(nodeHealth).observe(s, time.Now())
		speaker := plan.NewView(lb.Config{}, s.Objects.Nodes, nil)
		speaker.Speakers, speaker.IgnoreExcludeLabel = running, flag
		shown := map[lb.NodeName]diagnosis.Health{}
		for _, n := range diagnosis.New(diagnosis.Cluster{Objects: s.Objects, Ready: s.Ready, States: s.States, Pods: pods}).Overview().Nodes {
			shown[n.Node] = n.Health
		}
		for _, n := range s.Objects.Nodes {
			want := n.Name == "plain" || n.Name == "labeled" && flag
			for who, got := range map[string]bool{
				"the speakers":                speaker.Obstacle(n) == "",
				"the controller's lists":      troubles[n.Name].Text == "",
				"the controller's conditions": s.View.Obstacle(n) == "",
				"the plugin":                  shown[n.Name] == diagnosis.Good,
			} {
				if got != want {
					t.Errorf("with --ignore-exclude-lb=%t, node %s takes part for %s: %t", flag, n.Name, who, got)
				}
			}
		}
	}
}
