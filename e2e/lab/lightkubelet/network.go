package lightkubelet

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// networkConfig is the CNI configuration that containerd reads on nodes that are not light nodes.
const networkConfig = "/etc/cni/net.d/10-lab.conflist"

// addNetwork creates the network namespace of a pod and returns the pod IPs.
func (n *Node) addNetwork(ctx context.Context, pod string) ([]string, error) {
	if _, err := os.Stat(filepath.Join("/run/netns", pod)); err != nil {
		if output, err := exec.CommandContext(ctx, "ip", "netns", "add", pod).CombinedOutput(); err != nil {
			return nil, fmt.Errorf("create network namespace: %w: %s", err, output)
		}
	}
	// While the loopback link is down, programs assume that IPv6 is unavailable. Duplicate address
	// detection would delay the pod's address.
	setUp := "ip link set lo up; echo 0 >/proc/sys/net/ipv6/conf/default/accept_dad"
	if output, err := exec.CommandContext(ctx, "ip", "netns", "exec", pod, "sh", "-c", setUp).CombinedOutput(); err != nil {
		return nil, fmt.Errorf("configure network namespace: %w: %s", err, output)
	}
	if _, err := n.runPlugin(ctx, "DEL", pod); err != nil { // remove what an earlier attempt left behind
		return nil, err
	}
	output, err := n.runPlugin(ctx, "ADD", pod)
	if err != nil {
		return nil, err
	}
	return parseAddresses(output)
}

// removeNetwork reverts addNetwork. It has no context, because it also runs while the node is stopping.
func (n *Node) removeNetwork(pod string) error {
	_, err := n.runPlugin(context.Background(), "DEL", pod)
	return errors.Join(err, exec.Command("ip", "netns", "delete", pod).Run())
}

// runPlugin runs the CNI plugin like a container runtime (CNI specification 1.0.0, section 2).
func (n *Node) runPlugin(ctx context.Context, verb, pod string) ([]byte, error) {
	kind, config, err := pluginConfig()
	if err != nil {
		return nil, err
	}
	command := exec.CommandContext(ctx, filepath.Join(n.CNI, kind))
	command.Stdin = bytes.NewReader(config)
	command.Env = append(os.Environ(), "CNI_COMMAND="+verb, "CNI_CONTAINERID="+pod, "CNI_NETNS=/run/netns/"+pod, "CNI_IFNAME=eth0", "CNI_PATH="+n.CNI)
	output, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("run CNI plugin %s %s: %w: %s", kind, verb, err, strings.TrimSpace(string(output)))
	}
	return output, nil
}

// pluginConfig returns the type and the configuration of the first plugin in the list (CNI
// specification 1.0.0, section 3).
func pluginConfig() (kind string, config []byte, err error) {
	data, err := os.ReadFile(networkConfig)
	if err != nil {
		return "", nil, err
	}
	var list struct {
		CNIVersion string           `json:"cniVersion"`
		Name       string           `json:"name"`
		Plugins    []map[string]any `json:"plugins"`
	}
	if err := json.Unmarshal(data, &list); err != nil {
		return "", nil, fmt.Errorf("parse %s: %w", networkConfig, err)
	}
	if len(list.Plugins) == 0 {
		return "", nil, fmt.Errorf("parse %s: the list of plugins is empty", networkConfig)
	}
	first := list.Plugins[0]
	first["cniVersion"], first["name"] = list.CNIVersion, list.Name
	kind, _ = first["type"].(string)
	config, err = json.Marshal(first)
	return kind, config, err
}

// parseAddresses returns the addresses in the result of a CNI plugin, without prefix lengths.
func parseAddresses(result []byte) (ips []string, err error) {
	var r struct {
		IPs []struct {
			Address netip.Prefix `json:"address"`
		} `json:"ips"`
	}
	if err := json.Unmarshal(result, &r); err != nil {
		return nil, fmt.Errorf("parse the result of the CNI plugin: %w", err)
	}
	for _, ip := range r.IPs {
		ips = append(ips, ip.Address.Addr().String())
	}
	if len(ips) == 0 {
		return nil, errors.New("the CNI plugin returned no address")
	}
	return ips, nil
}
