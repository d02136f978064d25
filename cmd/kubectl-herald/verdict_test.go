package main

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// edit returns a change to an object of testdata/cluster.yaml, or a new object.
func edit(apiVersion, kind, metadata, fields string) string {
	return fmt.Sprintf("\n---\n{apiVersion: %s, kind: %s, metadata: {%s}, %s}\n", apiVersion, kind, metadata, fields)
}

func editWeb(fields string) string {
	return edit("v1", "Service", "namespace: default, name: web", fields)
}

func editSlice(name, fields string) string {
	metadata := "namespace: default, labels: {kubernetes.io/service-name: web}, name: " + name
	return edit("discovery.k8s.io/v1", "EndpointSlice", metadata, fields)
}

func editPod(name, status string) string {
	return edit("v1", "Pod", "namespace: metallb-system, name: "+name, "status: {"+status+"}")
}

func deletePod(name string) string {
	return edit("v1", "Pod", "namespace: metallb-system, deletionTimestamp: now, name: "+name, "")
}

const podNotReady = `conditions: [{type: Ready, status: "False"}]`

var (
	withoutControllers = deletePod("controller-1") + deletePod("controller-2")
	podWithoutPort     = editSlice("web-2", "addressType: IPv4, endpoints: [{addresses: [10.244.2.5], nodeName: node2}]")
)

func crashed(pod string) string {
	return editPod(pod, podNotReady+", containerStatuses: [{name: speaker, state: {waiting: {reason: CrashLoopBackOff}}}]")
}

// In each case, the condition of the Service still says that it is announced.
func TestWhyAndStatusAgreeOnProvenFailures(t *testing.T) {
	t.Setenv("KUBECONFIG", os.DevNull)
	const unnamedPort = `all connections to port 80 fail: no ready endpoint has the TCP port named ""`
	dualStack := editWeb(`status: {loadBalancer: {ingress: [{ip: 192.168.10.200}, {ip: "fd00:10::200"}]}}`)
	local := editWeb("spec: {externalTrafficPolicy: Local}")
	for name, tc := range map[string]struct{ changes, want string }{
		"no pod has the named targetPort": {
			editWeb("spec: {ports: [{port: 80, targetPort: htp}]}") + editSlice("web-1", "ports: null"),
			`all connections to port 80 fail: no ready endpoint has the TCP port named "htp"`,
		},
		"one of two ports is missing": {
			editWeb("spec: {ports: [{name: a, port: 80}, {name: b, port: 443, targetPort: tls}]}") +
				editSlice("web-1", "ports: [{name: a, port: 80}]"),
			`all connections to port 443 fail: no ready endpoint has the TCP port named "tls"`,
		},
		"a slice has another port name": {editSlice("web-1", "ports: [{name: http, port: 80}]"), unnamedPort},
		"a slice has another protocol":  {editSlice("web-1", "ports: [{protocol: UDP, port: 80}]"), unnamedPort},
		"a slice has no port number":    {editSlice("web-1", "ports: [{protocol: TCP}]"), unnamedPort},
		"a slice has only host names":   {editSlice("web-1", "addressType: FQDN"), "it has no ready IPv4 endpoint"},
		"no endpoint is ready": {
			editSlice("web-1", "endpoints: [{addresses: [10.244.1.5], conditions: {ready: false}}]"),
			"it has no ready IPv4 endpoint",
		},
		"the endpoints have one of two families": {dualStack, "of fd00:10::200 fail: it has no ready IPv6 endpoint"},
		"the local pod lacks the port":           {local + podWithoutPort, "on node2, and externalTrafficPolicy is Local"},
		"the speaker has crashed":                {crashed("speaker-2"), "is not announced"},
		"all speakers are gone": {
			deletePod("speaker-1") + deletePod("speaker-2") + deletePod("speaker-3"),
			"is not announced: node1, node2, node3: no live speaker",
		},
		"all BGP speakers have crashed": {
			read(t, "testdata/bgp.yaml") + crashed("speaker-1") + crashed("speaker-2") + crashed("speaker-3"),
			"is down: the speaker does not run",
		},
		"the controllers and the Node are gone": {
			withoutControllers + edit("v1", "Node", "name: node2, deletionTimestamp: now", ""),
			"might not be announced",
		},
		"the controllers are gone, and the speaker skips an address": {
			withoutControllers + dualStack + edit("metallb.io/v1beta1", "ServiceL2Status", "namespace: metallb-system, name: l2-web",
				`status: {unannounced: [{address: "fd00:10::200", reason: noEndpoints}]}`),
			"is announced only in part",
		},
	} {
		t.Run(name, func(t *testing.T) {
			world := newWorld(t, read(t, "testdata/cluster.yaml"), tc.changes)
			for _, command := range []string{" why web", " status"} {
				got := session(t, world, prompt+command)
				if !strings.Contains(got, tc.want) || !strings.HasSuffix(got, "exit status 2\n") {
					t.Errorf("want %q and the exit status 2, got:\n%s", tc.want, got)
				}
			}
		})
	}
}

func TestWhyReportsNoProblemWithoutProof(t *testing.T) {
	t.Setenv("KUBECONFIG", os.DevNull)
	const withoutNote = "by node2 (layer 2)\n\nADDRESS"
	const otherProxy = `namespace: default, name: web, labels: {service.kubernetes.io/service-proxy-name: ""}`
	for name, tc := range map[string]struct{ changes, want string }{
		"another proxy":               {edit("v1", "Service", otherProxy, "") + editSlice("web-1", "ports: null"), "Note: kube-proxy ignores"},
		"source ranges":               {editWeb("spec: {loadBalancerSourceRanges: [10.0.0.0/8]}"), "list only 10.0.0.0/8"},
		"pods count as ready":         {editWeb("spec: {publishNotReadyAddresses: true}"), "Note: spec.publishNotReadyAddresses"},
		"internalTrafficPolicy Local": {editWeb("spec: {internalTrafficPolicy: Local}"), withoutNote},
		"only some pods have a port":  {podWithoutPort, withoutNote},
		"the speaker runs unready":    {editPod("speaker-2", podNotReady), withoutNote},
		"all pods terminate": {
			editSlice("web-1", "endpoints: [{addresses: [10.244.1.5], conditions: {ready: false, serving: true, terminating: true}}]"),
			withoutNote,
		},
		"no controller":                  {withoutControllers, "Note: no controller pod is Ready"},
		"only an old condition is known": {"# forbidden: ServiceL2Status" + withoutControllers, "it is unknown whether a node announces it"},
	} {
		t.Run(name, func(t *testing.T) {
			got := session(t, newWorld(t, read(t, "testdata/cluster.yaml"), tc.changes), prompt+" why web")
			if !strings.Contains(got, tc.want) || strings.Contains(got, "exit status") {
				t.Errorf("want %q and the exit status 0, got:\n%s", tc.want, got)
			}
		})
	}
}

func TestWhyReportsAnOwnerWithoutALocalPod(t *testing.T) {
	t.Setenv("KUBECONFIG", os.DevNull)
	changes := editWeb("spec: {externalTrafficPolicy: Local}") +
		editSlice("web-1", "endpoints: [{addresses: [10.244.1.5], nodeName: node1}]")
	got := session(t, newWorld(t, read(t, "testdata/cluster.yaml"), changes), prompt+" why web")
	const want = "may fail clients: node2 announces it without a ready endpoint"
	if !strings.Contains(got, want) || !strings.HasSuffix(got, "exit status 2\n") {
		t.Errorf("want %q and the exit status 2, got:\n%s", want, got)
	}
}
