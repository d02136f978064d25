// Command check reads the built website and reports broken links, images without alt text, and
// files that a page loads from another host. Usage: check DIRECTORY BASE, where BASE is the path of
// the site on its host, such as /herald/.
package main

import (
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/net/html"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: check DIRECTORY BASE")
		os.Exit(2)
	}
	faults, pages, err := check(os.DirFS(os.Args[1]), os.Args[2])
	if err != nil {
		fmt.Fprintln(os.Stderr, "check:", err)
		os.Exit(1)
	}
	for _, fault := range faults {
		fmt.Fprintln(os.Stderr, fault)
	}
	if len(faults) > 0 {
		os.Exit(1)
	}
	fmt.Printf("%d pages: all internal links work, all images have an alt text, and no page loads files from another host.\n", pages)
}

// A document holds what this program checks in one HTML page.
type document struct {
	ids    map[string]bool
	links  []string // href of <a>
	loaded []string // URLs of files that the browser loads with the page
	untold []string // images without alt text
}

// check returns the number of pages, and a message for each fault. The messages are sorted by page.
func check(site fs.FS, base string) (faults []string, pages int, err error) {
	documents := map[string]document{}
	err = fs.WalkDir(site, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || filepath.Ext(name) != ".html" {
			return err
		}
		file, err := site.Open(name)
		if err != nil {
			return err
		}
		defer file.Close()
		root, err := html.Parse(file)
		if err != nil {
			return fmt.Errorf("parse %s: %w", name, err)
		}
		documents[name] = read(root)
		return nil
	})
	for _, name := range slices.Sorted(maps.Keys(documents)) {
		d := documents[name]
		for _, link := range d.links {
			if fault := follow(site, documents, base, name, link); fault != "" {
				faults = append(faults, fmt.Sprintf("%s: link %s: %s", name, link, fault))
			}
		}
		for _, address := range d.loaded {
			if u, err := url.Parse(address); err != nil || u.Host != "" {
				faults = append(faults, fmt.Sprintf("%s: loads %s from another host", name, address))
			}
		}
		for _, picture := range d.untold {
			faults = append(faults, fmt.Sprintf("%s: image %s has no alt text", name, picture))
		}
	}
	return faults, len(documents), err
}

func read(root *html.Node) document {
	d := document{ids: map[string]bool{}}
	for n := range root.Descendants() {
		attributes := map[string]string{}
		for _, a := range n.Attr {
			attributes[a.Key] = a.Val
		}
		if id := attributes["id"]; id != "" {
			d.ids[id] = true
		}
		switch n.Data {
		case "a":
			d.links = append(d.links, attributes["href"])
		case "img":
			if _, told := attributes["alt"]; !told {
				d.untold = append(d.untold, attributes["src"])
			}
			d.loaded = append(d.loaded, attributes["src"])
		case "script", "iframe", "source":
			d.loaded = append(d.loaded, attributes["src"])
		case "link":
			if rel := attributes["rel"]; rel == "stylesheet" || rel == "preload" || strings.Contains(rel, "icon") {
				d.loaded = append(d.loaded, attributes["href"])
			}
		}
	}
	return d
}

// follow returns the reason why a link is broken, or "". It does not check links to other hosts.
func follow(site fs.FS, documents map[string]document, base, from, link string) string {
	u, err := url.Parse(link)
	if err != nil {
		return err.Error()
	}
	if u.Scheme != "" || u.Host != "" || link == "" {
		return ""
	}
	target := from
	if u.Path != "" {
		whole := (&url.URL{Path: base + strings.TrimSuffix(from, "index.html")}).ResolveReference(u).Path
		inside, ok := strings.CutPrefix(whole, base)
		if !ok && whole+"/" != base {
			return "outside of the site"
		}
		target = path.Clean("./" + inside)
		if info, err := fs.Stat(site, target); err != nil {
			return "no such page"
		} else if info.IsDir() {
			target = path.Join(target, "index.html")
		}
	}
	if d, isPage := documents[target]; isPage && u.Fragment != "" && !d.ids[u.Fragment] {
		return "the page has no such heading"
	}
	return ""
}
