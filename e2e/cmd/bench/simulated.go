package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

const (
	// simulatedSpeakers join the three real ones. A machine with 2 cores cannot run 100 speakers that each watch 10,000 Services.
	simulatedSpeakers = 97
	// simulationHost runs them. On the client's host, speakers would take the client for a node.
	simulationHost = lab.Router2
	// simulatedLabel marks their Nodes and pods.
	simulatedLabel = "simulated"
)

// simulatedNode returns a name that sorts after those of the real nodes, and an address on the LAN.
func simulatedNode(i int) (string, netip.Addr) {
	return fmt.Sprintf("simulated-%03d", i), netip.AddrFrom4([4]byte{192, 168, 10, byte(100 + i)})
}

// startSimulation starts the simulated speakers in a second process, and waits until they have joined the ring.
func (t *trial) startSimulation(ctx context.Context) error {
	secret, err := t.cluster.Client().CoreV1().Secrets(herald.Namespace).Get(ctx, "memberlist", metav1.GetOptions{})
	if err != nil {
		return fmt.Errorf("read the gossip key: %w", err)
	}
	s := simulation{Key: secret.Data["secretkey"]}
	for _, node := range t.cluster.NodeNames() {
		s.Speakers = append(s.Speakers, lab.AddressesOf(node).V4.String())
	}
	var script strings.Builder
	for i := range simulatedSpeakers {
		_, address := simulatedNode(i)
		fmt.Fprintf(&script, "ip address replace %s/24 dev eth0\n", address)
	}
	var self string
	file := filepath.Join(t.cluster.HostDir(simulationHost), "simulation.json")
	joined := func(context.Context) error {
		output, err := os.ReadFile(t.cluster.LogFile(simulationHost, "simulation"))
		if err == nil && !strings.Contains(string(output), ringComplete) {
			err = fmt.Errorf("the simulation has printed %q", output)
		}
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	return steps(
		func() error { return writeJSON(file, s) },
		func() error { _, err := t.cluster.Exec(ctx, simulationHost, "sh", "-ec", script.String()); return err },
		func() (err error) { self, err = os.Executable(); return err },
		func() error {
			return t.cluster.Start(ctx, simulationHost, "simulation", "env", "GOGC=400", simulationVariable+"="+file, "nice", "-n", "-10", self)
		},
		func() error { return herald.Await(ctx, "the simulated speakers to join", joined) },
		func() error { t.progress(ringComplete); return nil },
	)
}

func writeJSON(file string, value any) error {
	text, err := json.Marshal(value)
	return errors.Join(err, os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, text, 0o600))
}

// registerSimulated creates a Node and a pod for each simulated speaker, which makes it a candidate. The controller manager must not run.
func (t *trial) registerSimulated(ctx context.Context) error {
	api := t.cluster.Client().CoreV1()
	return concurrently(simulatedSpeakers, func(i int) error {
		name, address := simulatedNode(i)
		_, err := api.Nodes().Create(ctx, &corev1.Node{
			ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{corev1.LabelHostname: name, simulatedLabel: ""}},
			Status: corev1.NodeStatus{
				Addresses:  []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: address.String()}},
				Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}},
			},
		}, metav1.CreateOptions{})
		if err != nil {
			return err
		}
		pod, err := api.Pods(herald.Namespace).Create(ctx, &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Name: "speaker-" + name, Labels: map[string]string{"app": "metallb", "component": "speaker", simulatedLabel: ""}},
			Spec:       corev1.PodSpec{NodeName: name, Containers: []corev1.Container{{Name: "speaker", Image: "simulated"}}},
		}, metav1.CreateOptions{})
		if err != nil {
			return err
		}
		pod.Status.Phase, pod.Status.PodIP = corev1.PodRunning, address.String()
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
		_, err = api.Pods(herald.Namespace).UpdateStatus(ctx, pod, metav1.UpdateOptions{})
		return err
	})
}

// removeSimulated undoes startSimulation and registerSimulated.
func (t *trial) removeSimulated(ctx context.Context) error {
	t.bulk.simulated = false
	t.bulk.reports = nil
	api := t.cluster.Client().CoreV1()
	now := metav1.DeleteOptions{GracePeriodSeconds: new(int64(0))}
	all := metav1.ListOptions{LabelSelector: simulatedLabel}
	return errors.Join(
		t.cluster.Stop(simulationHost, "simulation", syscall.SIGKILL),
		api.Pods(herald.Namespace).DeleteCollection(ctx, now, all),
		api.Nodes().DeleteCollection(ctx, now, all),
	)
}
