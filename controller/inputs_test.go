package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// ifEmpty checks the options that result if one variable of the manifest or the chart is empty. If
// the check is nil, the error must name the variable.
var ifEmpty = map[string]func(options) bool{
	// Outside of a pod, there is no service account whose namespace could replace it.
	"METALLB_NAMESPACE":             nil,
	"METALLB_POD_NAME":              nil,
	"METALLB_DEPLOYMENT":            nil,
	"METALLB_WEBHOOK_CONFIGURATION": func(o options) bool { return o.webhook.configuration == defaults().webhook.configuration },
	"METALLB_WEBHOOK_SERVICE":       func(o options) bool { return o.webhook.service == defaults().webhook.service },
	"METALLB_PASSWORD_ROLE":         func(o options) bool { return o.passwordRole == defaults().passwordRole },
	// Only a user empties this constant. The log says so, and the speakers wait for their Secret.
	"METALLB_ML_SECRET_NAME": func(o options) bool { return o.memberlistSecret == "" },
}

func TestTheTableHasAllVariablesOfManifestAndChart(t *testing.T) {
	for _, file := range []string{"../config/controllers/controller.yaml", "../config/charts/herald/templates/controller.yaml"} {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, variable := range regexp.MustCompile(`METALLB_\w+`).FindAllString(string(text), -1) {
			if _, known := ifEmpty[variable]; !known {
				t.Errorf("%s sets %s; decide what happens if it is empty", file, variable)
			}
		}
	}
}

func TestAnEmptyVariableIsReplacedOrEndsTheProcess(t *testing.T) {
	for variable, holds := range ifEmpty {
		t.Run(variable, func(t *testing.T) {
			for other := range ifEmpty {
				t.Setenv(other, "filled")
			}
			t.Setenv(variable, "")
			o, err := parseOptions(nil)
			replacedInAPod := variable == "METALLB_NAMESPACE" && o.Namespace != ""
			switch {
			case replacedInAPod:
			case holds == nil && (err == nil || !strings.Contains(err.Error(), variable)):
				t.Errorf("got the error %v, want one that names the variable", err)
			case holds != nil && (err != nil || !holds(o)):
				t.Errorf("got the options %+v and the error %v", o, err)
			}
		})
	}
}
