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

// tracedLog is a log that a trace shows. "files" is a pattern, and "read" returns an empty text for
// a line that does not matter.
type tracedLog struct {
	program, files string
	read           func(line string) (time.Time, string)
}

func tracedLogs(l *lab.Lab, node lab.Host) []tracedLog {
	return []tracedLog{
		{memberProgram, l.LogFile(node, memberProgram), readHeraldLine},
		{"speaker", l.NodeFile(node, "/var/log/metallb-system_speaker-*.log"), readHeraldLine},
		{"controller", l.NodeFile(node, "/var/log/metallb-system_controller-*.log"), readHeraldLine},
		{lab.Etcd, l.LogFile(node, lab.Etcd), readEtcdLine},
		{"kube-proxy", l.NodeFile(node, "/var/log/kube-proxy.log"), readProxyLine},
	}
}

// addLogs records what the programs of some nodes have logged.
func (t *trace) addLogs(l *lab.Lab, nodes []lab.Host) error {
	for _, node := range nodes {
		for _, log := range tracedLogs(l, node) {
			files, err := filepath.Glob(log.files)
			if err != nil {
				return err
			}
			for _, file := range files {
				content, err := os.ReadFile(file)
				if err != nil {
					return err
				}
				for line := range strings.Lines(string(content)) {
					at, text := log.read(line)
					if text != "" {
						t.add(at, fmt.Sprint(node, " ", log.program), text)
					}
				}
			}
		}
	}
	return nil
}

// readJSONLine returns no fields for a line in another format.
func readJSONLine(line string) (at time.Time, fields map[string]any) {
	err := json.Unmarshal([]byte(line), &fields)
	if err != nil {
		return at, nil
	}
	for _, layout := range []string{time.RFC3339Nano, "2006-01-02T15:04:05.999999Z0700"} {
		at, err = time.Parse(layout, fmt.Sprint(fields["ts"]))
		if err == nil {
			return at, fields
		}
	}
	return at, nil
}

func readHeraldLine(line string) (time.Time, string) {
	at, fields := readJSONLine(line)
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
	at, fields := readJSONLine(line)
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
	at, _ := time.ParseInLocation("2006 0102 15:04:05.000000", fmt.Sprint(time.Now().Year(), " ", match[1]), time.Local) // without a time, the line is in no trace
	return at, match[2]
}
