package main

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/table"
)

const (
	thisCommit = "this commit"
	// partSeparator is in the name of a figure that is a part of a total, as in
	// "writes: create events". A missing part is 0.
	partSeparator = ": "
)

// results are figures in the order of their experiments.
type results []figure

// figure is one measured quantity, for this commit and for the released commit.
type figure struct {
	Experiment string  `json:"experiment"`
	Name       string  `json:"name"`
	Unit       string  `json:"unit,omitempty"`
	This       *spread `json:"this,omitempty"`
	// Commit is the commit for which This was measured.
	Commit string `json:"commit"`
	// Caveat says how that commit differs from today's Herald, if that matters for the figure. It is
	// written into the results file by hand, and the next run of the experiment removes it.
	Caveat string `json:"caveat,omitempty"`
	// Released is only printed. A stored comparison would be out of date after the next release.
	Released *spread `json:"-"`
}

// spread is the minimum, the median and the maximum.
type spread [3]float64

func (r results) index(experiment, name string) int {
	return slices.IndexFunc(r, func(f figure) bool { return f.Experiment == experiment && f.Name == name })
}

func (r *results) set(experiment, name, unit, commit string, s spread) {
	for i := range s {
		s[i] = math.Round(s[i]*1e4) / 1e4
	}
	i := r.index(experiment, name)
	if i < 0 {
		i = len(*r)
		if total, _, isPart := strings.Cut(name, partSeparator); isPart { // keep it with the other parts
			for j, f := range *r {
				if strings.HasPrefix(f.Name, total) {
					i = j + 1
				}
			}
		}
		*r = slices.Insert(*r, i, figure{Experiment: experiment, Name: name, Unit: unit})
	}
	if commit == thisCommit {
		(*r)[i].This = &s
	} else {
		(*r)[i].Released = &s
	}
}

// replace returns the results with the figures of newer runs in place of all figures of the same
// experiments.
func (r results) replace(newer results) results {
	kept := slices.DeleteFunc(slices.Clone(r), func(old figure) bool {
		return slices.ContainsFunc(newer, func(f figure) bool { return f.Experiment == old.Experiment })
	})
	position := func(f figure) int {
		return slices.IndexFunc(experiments, func(e experiment) bool { return e.name == f.Experiment })
	}
	return slices.SortedStableFunc(slices.Values(append(kept, newer...)), func(a, b figure) int { return cmp.Compare(position(a), position(b)) })
}

func (r results) print(out io.Writer) error {
	t := table.Table{Heading: []string{"", thisCommit, herald.Released, "ratio"}}
	for _, f := range r {
		t.Add(f.Experiment+": "+f.Name, f.This.format(f.Unit), f.Released.format(f.Unit), f.ratio())
	}
	return t.Write(out, "")
}

// ratio divides the median of this commit by that of the released commit.
func (f figure) ratio() string {
	if f.This == nil || f.Released == nil || f.Released[1] == 0 {
		return "–"
	}
	return fmt.Sprintf("%.2f ×", f.This[1]/f.Released[1])
}

// format prints the median, and in brackets the range, unless its ends look the same.
func (s *spread) format(unit string) string {
	if s == nil {
		return "–"
	}
	scale := 1.0
	if unit == "ms" && s[1] >= 1000 {
		scale, unit = 1000, "s"
	}
	low, median, high := round(s[0]/scale), round(s[1]/scale), round(s[2]/scale)
	text := strings.TrimSpace(median + " " + unit)
	if low == high {
		return text
	}
	return fmt.Sprintf("%s (%s–%s)", text, low, high)
}

// round keeps two significant digits, and all digits before the point. Commas separate thousands.
func round(n float64) string {
	decimals := 0.0
	if n > 0 {
		decimals = max(0, 1-math.Floor(math.Log10(n)))
	}
	factor := math.Pow(10, decimals)
	text := strconv.FormatFloat(math.Round(n*factor)/factor, 'f', -1, 64)
	if n < 100 { // larger numbers have no decimals
		return text
	}
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}
