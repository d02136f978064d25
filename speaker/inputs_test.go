package main

import (
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"
)

// filled has the variables of the manifest and the chart.
var filled = map[string]string{
	"METALLB_NAMESPACE": "metallb-system", "METALLB_POD_NAME": "speaker-x", "METALLB_NODE_NAME": "node-a",
	"METALLB_HOST": "192.0.2.1", "METALLB_ML_BIND_ADDR": "192.0.2.2", "METALLB_ML_BIND_PORT": "7947",
	"METALLB_ML_LABELS": "component=speaker", "METALLB_ML_SECRET_KEY_PATH": "/key",
}

func TestTheTableHasAllVariablesOfManifestAndChart(t *testing.T) {
	for _, file := range []string{"../config/controllers/speaker.yaml", "../config/charts/herald/templates/speaker.yaml"} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, variable := range regexp.MustCompile(`METALLB_\w+`).FindAllString(string(text), -1) {
			if filled[variable] == "" {
				t.Errorf("%s sets %s; decide what happens if it is empty", file, variable)
			}
		}
	}
}

func TestAnEmptyVariableIsReplacedOrEndsTheProcess(t *testing.T) {
	type outcome struct {
		// holds checks the options. If it is nil, the error must name the variable.
		holds func(options) bool
		// also has further variables that differ from "filled".
		also map[string]string
	}
	cases := map[string][]outcome{
		// Outside of a pod, there is no service account whose namespace could replace it.
		"METALLB_NAMESPACE":          {{}},
		"METALLB_POD_NAME":           {{}},
		"METALLB_NODE_NAME":          {{}},
		"METALLB_ML_SECRET_KEY_PATH": {{}},
		"METALLB_HOST": {
			{holds: func(o options) bool { return o.host == "192.0.2.2" }},
			{also: map[string]string{"METALLB_ML_BIND_ADDR": ""}},
			{also: map[string]string{"METALLB_ML_BIND_ADDR": "0.0.0.0"}},
		},
		"METALLB_ML_BIND_ADDR": {{holds: func(o options) bool { return o.ring().BindAddr == "192.0.2.1" }}},
		"METALLB_ML_BIND_PORT": {{holds: func(o options) bool { return o.ring().BindPort == 7946 }}},
		// Only a user empties this constant. The log and the plugin then say that gossip is off.
		"METALLB_ML_LABELS": {{holds: func(o options) bool { return o.ring().Labels == "" }}},
	}
	for variable := range filled {
		t.Run(variable, func(t *testing.T) {
			if len(cases[variable]) == 0 {
				t.Fatal("the table has no case")
			}
			for _, want := range cases[variable] {
				env := maps.Clone(filled)
				env[variable] = ""
				maps.Copy(env, want.also)
				for name, value := range env {
					t.Setenv(name, value)
				}
				o, err := parseOptions(nil)
				replacedInAPod := variable == "METALLB_NAMESPACE" && o.Namespace != ""
				switch {
				case replacedInAPod:
				case want.holds == nil && (err == nil || !strings.Contains(err.Error(), variable)):
					t.Errorf("with %v: got the error %v, want one that names the variable", want.also, err)
				case want.holds != nil && (err != nil || !want.holds(o)):
					t.Errorf("got the options %+v and the error %v", o, err)
				}
			}
		})
	}
}

func TestGossipIsOffWithoutTheVariableForItsAddress(t *testing.T) {
	o, err := parseOptions([]string{"--namespace=x", "--node-name=node-a", "--host=192.0.2.1", "--ml-labels=a=b"})
	if err != nil || o.ring().BindAddr != "" {
		t.Errorf("got the address %q and the error %v", o.ring().BindAddr, err)
	}
}

func TestAnEmptyAddressForGossipNeedsTheHost(t *testing.T) {
	t.Setenv("METALLB_ML_BIND_ADDR", "")
	_, err := parseOptions([]string{"--namespace=x", "--node-name=node-a", "--ml-labels=a=b"})
	if err == nil || !strings.Contains(err.Error(), "METALLB_ML_BIND_ADDR") {
		t.Errorf("got the error %v, want one that names the variable", err)
	}
}
