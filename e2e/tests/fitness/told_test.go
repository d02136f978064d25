//go:build e2e

package fitness

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"regexp"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/must"
)

// The last line of the result of site.plugin.
const (
	noProblem = "exit status 0"
	problem   = "exit status 2"
)

// plugin runs kubectl herald. It returns the output with single spaces, and the exit status.
func (s *site) plugin(ctx context.Context, line string) string {
	output, err := s.Kubectl(ctx, strings.Fields("herald "+line)...).CombinedOutput()
	text := regexp.MustCompile(" +").ReplaceAllString(string(output), " ")
	switch failed := new(exec.ExitError); {
	case err == nil:
		return text + noProblem
	case errors.As(err, &failed):
		return fmt.Sprint(text, "exit status ", failed.ExitCode())
	}
	return text + err.Error()
}

// awaitTold waits until a command of the plugin prints all texts. A text that begins with "!" must
// be absent.
func (s *site) awaitTold(line string, texts ...string) {
	s.t.Helper()
	s.awaitTexts("kubectl herald "+line, texts, func(ctx context.Context) string { return s.plugin(ctx, line) })
}

// awaitCondition waits until the condition Announced of a Service, as "STATUS REASON: MESSAGE", has
// all texts.
func (s *site) awaitCondition(service string, texts ...string) {
	s.t.Helper()
	s.awaitTexts("the condition of "+s.app+service, texts, func(ctx context.Context) string {
		svc, err := s.Client().CoreV1().Services("default").Get(ctx, s.app+service, metav1.GetOptions{})
		if err != nil {
			return err.Error()
		}
		condition := meta.FindStatusCondition(svc.Status.Conditions, "metallb.io/Announced")
		if condition == nil {
			return "no condition"
		}
		return fmt.Sprintf("%s %s: %s", condition.Status, condition.Reason, condition.Message)
	})
}

func (s *site) awaitTexts(what string, texts []string, read func(context.Context) string) {
	s.t.Helper()
	var output string
	s.await(fmt.Sprintf("%q from %s", texts, what), func(ctx context.Context) error {
		output = read(ctx)
		for _, text := range texts {
			text, absent := strings.CutPrefix(text, "!")
			if strings.Contains(output, text) == absent {
				return fmt.Errorf("got %s", output)
			}
		}
		return nil
	})
	s.t.Logf("%s: %s", what, output)
}

// awaitAnnounced waits until the conditions of all three Services are True.
func (s *site) awaitAnnounced() {
	s.t.Helper()
	for _, service := range []string{layer2, bgp, pool} {
		s.awaitCondition(service, "True ")
	}
}

// checkNoWarning checks that Herald has recorded no warning since the clients started, and that the
// plugin has nothing to say.
func (s *site) checkNoWarning() {
	s.t.Helper()
	events := must.Get(s.Client().CoreV1().Events("").List(s.ctx, metav1.ListOptions{FieldSelector: "type=" + corev1.EventTypeWarning}))(s.t)
	for _, e := range events.Items {
		isNew := e.LastTimestamp.After(s.began) || e.EventTime.After(s.began)
		reporter := e.Source.Component + e.ReportingController
		byHerald := strings.Contains(reporter, "metallb") || strings.Contains(reporter, "herald")
		if isNew && byHerald {
			s.t.Errorf("warning %s about %s: %s", e.Reason, e.InvolvedObject.Name, e.Message)
		}
	}
	if status := s.plugin(s.ctx, "status"); !strings.HasPrefix(status, "No problem found.") || strings.Contains(status, "Note:") {
		s.t.Errorf("kubectl herald status: %s", status)
	}
	if doctor := s.plugin(s.ctx, "doctor"); !strings.HasSuffix(doctor, noProblem) {
		s.t.Errorf("kubectl herald doctor: %s", doctor)
	}
}
