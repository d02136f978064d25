package lab

// kubeletOnSharedMachine is a part of the configuration of each kubelet. Image garbage collection
// and disk eviction are off, because nodes share the disk of the machine.
const kubeletOnSharedMachine = `resolvConf: /etc/kubernetes/resolv.conf
cgroupDriver: cgroupfs
failCgroupV1: false
failSwapOn: false
imageGCHighThresholdPercent: 100
evictionHard:
  memory.available: 100Mi
  nodefs.available: "0%"
  nodefs.inodesFree: "0%"
  imagefs.available: "0%"
  imagefs.inodesFree: "0%"
`

// nodeFiles are templates for the files in /etc of a node.
var nodeFiles = map[string]string{
	"hostname":   "{{.Node}}\n",
	"machine-id": "{{.MachineID}}\n",

	// Light nodes notice when this file changes.
	"kubernetes/node-ip": "{{.NodeIPs}}\n",

	// No resolver runs on the router, so lookups of names outside the cluster fail immediately.
	"kubernetes/resolv.conf": "nameserver {{.Router}}\n",

	"kubernetes/kubelet.yaml": `apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication:
  anonymous: {enabled: false}
  webhook: {enabled: true}
  x509: {clientCAFile: /etc/kubernetes/ca.crt}
authorization: {mode: Webhook}
tlsCertFile: /etc/kubernetes/kubelet.crt
tlsPrivateKeyFile: /etc/kubernetes/kubelet.key
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
` + kubeletOnSharedMachine,

	// restrict_oom_score_adj: the lab may lack CAP_SYS_RESOURCE, which is needed to lower an OOM score.
	// Both Debian's containerd 1 and containerd 2 read version 2 of this file.
	"containerd/config.toml": `version = 2

[plugins.'io.containerd.grpc.v1.cri']
sandbox_image = '{{.Pause}}'
disable_apparmor = true
restrict_oom_score_adj = true

[plugins.'io.containerd.grpc.v1.cri'.registry]
config_path = '/etc/containerd/certs.d'

[plugins.'io.containerd.grpc.v1.cri'.cni]
bin_dir = '{{.CNI}}'
conf_dir = '/etc/cni/net.d'

[plugins.'io.containerd.grpc.v1.cri'.containerd.runtimes.runc]
runtime_type = 'io.containerd.runc.v2'

[plugins.'io.containerd.grpc.v1.cri'.containerd.runtimes.runc.options]
SystemdCgroup = false
`,

	// /run/cni-addresses leads nowhere until the agent of the pod network has run: see nodeprograms.sh.
	"cni/net.d/10-lab.conflist": `{
  "cniVersion": "1.0.0",
  "name": "lab",
  "plugins": [{
    {{.Plugin}},
    "ipam": {
      "type": "host-local",
      "dataDir": "/run/cni-addresses/networks",
      "ranges": [{{.PodRanges}}],
      "routes": [{{.DefaultRoutes}}]
    }
  }]
}
`,
}
