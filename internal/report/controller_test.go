package report_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/report"
)

func TestTheReportOfTheControllerDoesNotDependOnItsWording(t *testing.T) {
	for _, want := range []report.Controller{
		{},
		{MissingGuards: []string{"two\nlines", "a new wording"}, AssignmentPaused: true},
		{MissingGuards: []string{"not: cannot read from the pods in kube-system which address the API server has"}},
	} {
		states := make([]v1beta1.ConfigurationState, 2)
		states[1].Status.Controller, states[1].Status.Conditions = report.EncodeController(want)
		got := report.DecodeController(*fromJSON[[]v1beta1.ConfigurationState](t, toJSON(t, states)))
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("report (-want +got):\n%s", diff)
		}
	}
}

func TestAHugeReportOfTheControllerFitsTheCRD(t *testing.T) {
	fields, _ := report.EncodeController(report.Controller{MissingGuards: slices.Repeat([]string{strings.Repeat("ä", 2000)}, 600)})
	crd := readYAML[apiextensionsv1.CustomResourceDefinition](t, "../../config/crd/bases/metallb.io_configurationstates.yaml")
	schema := crd.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties["status"].Properties["controller"]
	checkLimits(t, "status.controller", *fromJSON[any](t, toJSON(t, fields)), schema)
}
