package statuspage

import (
	"fmt"
	"html"
	"strings"

	"github.com/herald-lb/herald/internal/diagnosis"
)

// document collects HTML. Package html/template would make the controller 10 MB larger: the linker
// would keep the methods of all types, because a template could call them.
type document struct{ strings.Builder }

// add appends HTML, and replaces each %v with a value. It escapes the values for use in text and in
// double-quoted attributes.
func (d *document) add(format string, values ...any) {
	for i, v := range values {
		values[i] = html.EscapeString(fmt.Sprint(v))
	}
	fmt.Fprintf(d, format, values...)
}

// begin adds everything before the first section. The verdict becomes the heading of the page.
func (d *document) begin(title, verdict string, health diagnosis.Health, s *state) {
	d.add(`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>%v · Herald</title>
<link rel="stylesheet" href="style.css">
<script src="live.js" defer></script>
</head>
<body>
<header>
<p><a href="./">Herald</a></p>
<p id="live" hidden><label><input type="checkbox" checked> Update when something changes</label></p>
</header>
<p id="stale" role="alert" hidden>This page is no longer current: the cluster or the server of this page does not answer.</p>
<p id="newer" role="status" hidden>Newer data exists. <button>Show it</button></p>
<main data-state="%v">
<h1 class="%v">%v</h1>
<p>As of <time>%v</time></p>
`, title, s.number(), health, verdict, s.read.Format("15:04:05 MST"))
}

// end adds the list of kinds that could not be read, and everything after the last section.
func (d *document) end(unreadable []diagnosis.Unreadable) {
	if len(unreadable) > 0 {
		d.add("<section><h2>Not read</h2><ul>")
		for _, u := range unreadable {
			d.add("<li>%v: %v</li>", u.Kind, u.Reason)
		}
		d.add("</ul></section>\n")
	}
	d.add("</main>\n</body>\n</html>\n")
}

// advice adds what to do about a problem.
func (d *document) advice(p diagnosis.Problem) {
	if p.Remedy != "" {
		d.add("<p><strong>Remedy:</strong> %v</p>", p.Remedy)
	}
	if p.Command != "" {
		d.add("<p><strong>More:</strong> <code>%v</code></p>", p.Command)
	}
}

// span adds a text with a class for its color.
func (d *document) span(class diagnosis.Health, text string) {
	d.add(`<span class="%v">%v</span>`, class, text)
}

// addTable adds a table, and calls addRow for each element of rows. It adds nothing if there are no
// rows.
func addTable[T any](d *document, label string, columns []string, rows []T, addRow func(T)) {
	if len(rows) == 0 {
		return
	}
	d.add(`<div class="wide tall" tabindex="0" role="region" aria-label="%v"><table>`+"\n<thead><tr>", label)
	for _, column := range columns {
		d.add(`<th scope="col">%v</th>`, column)
	}
	d.add("</tr></thead>\n<tbody>\n")
	for _, row := range rows {
		addRow(row)
	}
	d.add("</tbody>\n</table></div>\n")
}

// maxRows limits the rows of the tables that can have thousands of entries.
const maxRows = 100

// addLongTable is like addTable, but adds at most maxRows rows. If it omits rows, it adds a note
// such as "5 more". The argument "more" is appended to that note.
func addLongTable[T any](d *document, label string, columns []string, rows []T, more string, addRow func(T)) {
	addTable(d, label, columns, rows[:min(maxRows, len(rows))], addRow)
	if len(rows) > maxRows {
		d.add("<p>%v more%v</p>\n", len(rows)-maxRows, more)
	}
}

// row adds a row of texts. The first cell is the heading of the row.
func (d *document) row(cells ...any) {
	d.add(`<tr><th scope="row">%v</th>`, cells[0])
	for _, cell := range cells[1:] {
		d.add("<td>%v</td>", cell)
	}
	d.add("</tr>\n")
}

// healthOf returns diagnosis.Bad for a problem, and diagnosis.Unknown if the necessary objects
// could not be read.
func healthOf(problem, unknown bool) diagnosis.Health {
	switch {
	case problem:
		return diagnosis.Bad
	case unknown:
		return diagnosis.Unknown
	}
	return diagnosis.Good
}
