package link

import (
	"os"
	"testing"

	"sigs.k8s.io/yaml"
)

func TestTheDefaultExcludes(t *testing.T) {
	file, err := os.ReadFile("../../../config/controllers/excludel2.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var configMap struct{ Data map[string]string }
	if err := yaml.Unmarshal(file, &configMap); err != nil {
		t.Fatal(err)
	}
	patterns, err := ParseExcludes([]byte(configMap.Data["excludel2.yaml"]))
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{
		"ovn0": true, "kube-bridge": true, "br-0123456789ab": true, "bpfin.cali": true, "bpfout.cali": true,
		"br-ex": false, "br-lan": false, "br0": false, "eth0": false,
	} {
		if pattern := excludedBy(name, patterns); (pattern != "") != want {
			t.Errorf("%s is excluded by %q", name, pattern)
		}
	}
}
