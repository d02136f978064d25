package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"github.com/herald-lb/herald/e2e/lab"
)

// tracedLogs are the logs on a node of kubeadm that a trace shows. "read" returns an empty text for a line that does not matter.
var tracedLogs = []struct {
	program, files string
	read           func(line string) (time.Time, string)
}{
	{"member", "pods/kube-system_herald-*/*/*.log", readHeraldLine},
	{"speaker", "pods/metallb-system_speaker-*/*/*.log", readHeraldLine},
	{"controller", "pods/metallb-system_controller-*/*/*.log", readHeraldLine},
	{"etcd", "pods/kube-system_etcd-*/*/*.log", readEtcdLine},
	{"kube-proxy", "kube-proxy.log", readProxyLine},
}

// addLogs records what the programs of some nodes have logged.
func (t *trace) addLogs(l *lab.Lab, nodes []lab.Host) error {
	for _, node := range nodes {
		for _, log := range tracedLogs {
			files, err := filepath.Glob(l.NodeFile(node, "/var/log/"+log.files))
			if err != nil {
				return err
			}
			for _, file := range files {
				content, _ := os.ReadFile(file) // the kubelet may have removed the log of an old container
				for line := range strings.Lines(string(content)) {
					if at, text := log.read(line); text != "" {
						t.add(at, fmt.Sprint(node, " ", log.program), text)
					}
				}
			}
		}
	}
	return nil
}

// readContainerLine reads a line of a container that logs JSON. The runtime puts the time, the stream and a flag before it.
func readContainerLine(line string) (at time.Time, fields map[string]any) {
	parts := strings.SplitN(line, " ", 4)
	if len(parts) < 4 || json.Unmarshal([]byte(parts[3]), &fields) != nil {
		return at, nil
	}
	at, _ = time.Parse(time.RFC3339Nano, parts[0]) // without a time, the line is outside of each trace
	return at, fields
}

func readHeraldLine(line string) (time.Time, string) {
	at, fields := readContainerLine(line)
	text, _ := fields["msg"].(string)
	for _, key := range []string{"node", "owner", "health", "pods", "connections", "error"} {
		if value, ok := fields[key]; ok {
			text += fmt.Sprintf(", %s: %v", key, value)
		}
	}
	return at, text
}

var etcdElection = regexp.MustCompile(`is starting a new election|elected leader`)

func readEtcdLine(line string) (time.Time, string) {
	at, fields := readContainerLine(line)
	text, _ := fields["msg"].(string)
	return at, etcdElection.FindString(text)
}

var proxyLine = regexp.MustCompile(`^.(\d{4} [\d:.]+) .*?\] "(Syncing \w+ rules|[sS]yncProxyRules complete|[^"]*[wW]atch[^"]*)"(?: ipFamily="(\w+)")?`)

// readProxyLine reads the format of klog, which has no year.
func readProxyLine(line string) (time.Time, string) {
	match := proxyLine.FindStringSubmatch(line)
	if match == nil || match[3] == "IPv6" {
		return time.Time{}, ""
	}
	at, _ := time.ParseInLocation("2006 0102 15:04:05.000000", fmt.Sprint(time.Now().Year(), " ", match[1]), time.Local) // as in readContainerLine
	return at, match[2]
}
