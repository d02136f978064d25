package diagnosistest

import (
	"regexp"
	"strings"
)

var (
	checkTable  = regexp.MustCompile(`(?m)^CHECK +RESULT.*\n(.+\n?)+`)
	passingRow  = regexp.MustCompile(`(?m)^.*  ok *(\n|$)`)
	columnGap   = regexp.MustCompile(`  +`)
	checksCount = regexp.MustCompile(`of \d+ checks`)
)

// WithoutPassingChecks shortens the output of "kubectl herald doctor" for a golden file, so that a
// new check that passes changes nothing in it.
func WithoutPassingChecks(output string) string {
	output = checksCount.ReplaceAllString(output, "of N checks")
	return checkTable.ReplaceAllStringFunc(output, func(table string) string {
		_, rows, _ := strings.Cut(table, "\n")
		rows = passingRow.ReplaceAllString(rows, "")
		return "(the checks that did not pass)\n" + columnGap.ReplaceAllString(rows, " | ")
	})
}
