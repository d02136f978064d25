package repocheck

import (
	"fmt"
	"go/ast"
	"go/doc/comment"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A rename leaves the old name in comments, and go doc then shows the link as plain text.
func TestDocLinksNameWhatExists(t *testing.T) {
	for _, problem := range brokenDocLinks(t, ".") {
		t.Error(problem)
	}
}

func TestBrokenDocLinksAreFound(t *testing.T) {
	const shop = `// Package shop has [Cart], [*Cart], [Cart.Add], [Cart.Items], [Limit], [minItems] and [Payer.Pay].
// It also has [Cart.Count], [Cart.Lock], [stock.Shelf.Count], [sync.Mutex] and [io.Reader.Read].
// An index as in items[I], a [note] and code are no links:
//
//	[Code]
package shop

import (
	"sync"

	store "example.org/stock"
)

const Limit, minItems = 9, 1

type Payer interface{ Pay() }

type Cart struct {
	store.Shelf
	sync.Mutex
	// Items are on a [store.Shelf], and not on a [store.Rack].
	Items []string
}

// Add replaces [Put] and [Cart.Put].
func (c *Cart) Add() {
	// See [stock.Shelf.Size], [sync.Mutant], [depot.Shelf], [Cart.empty] and [maxItems].
}
`
	root := t.TempDir()
	for name, text := range map[string]string{
		"shop/shop.go":   shop,
		"stock/stock.go": "package stock\n\ntype Shelf struct{ Count int }\n",
	} {
		file := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	var got []string
	for _, problem := range brokenDocLinks(t, root) {
		got = append(got, fmt.Sprint(problem.at.Line, " ", problem.link))
	}
	want := []string{
		"21 store.Rack", "25 Put", "25 Cart.Put",
		"27 stock.Shelf.Size", "27 sync.Mutant", "27 depot.Shelf", "27 Cart.empty", "27 maxItems",
	}
	if !slices.Equal(got, want) {
		t.Errorf("found %q, want %q", got, want)
	}
}

// brokenLink is a doc link whose target does not exist.
type brokenLink struct {
	// at is the start of the comment.
	at token.Position
	// link is the text between the brackets.
	link string
}

func (b brokenLink) String() string {
	return fmt.Sprintf("%s: the comment links to [%s], which does not exist", b.at, b.link)
}

// brokenDocLinks checks all comments in the Go files under a directory, whatever their module and
// build tags.
func brokenDocLinks(t *testing.T, root string) (broken []brokenLink) {
	t.Helper()
	index := sourceIndex{
		t: t, files: token.NewFileSet(), byDir: map[string]*sourcePackage{}, dirs: map[string]string{},
	}
	index.readTree(root)
	for _, p := range index.own {
		for _, file := range p.files {
			for _, group := range file.Comments {
				for _, link := range docLinksIn(group.Text()) {
					if !index.hasTarget(p, link) {
						text := string(link.Text[0].(comment.Plain))
						broken = append(broken, brokenLink{index.files.Position(group.Pos()), text})
					}
				}
			}
		}
	}
	return broken
}

// generatorMarker matches a line for controller-gen, whose patterns have brackets, too.
var generatorMarker = regexp.MustCompile(`(?m)^\+kubebuilder:.*$`)

// docLinksIn returns all that would be a link if its target existed. The ImportPath of a link is
// as the comment has it, so usually only the name of a package.
func docLinksIn(text string) (links []*comment.DocLink) {
	if !strings.Contains(text, "[") {
		return nil
	}
	p := comment.Parser{
		LookupPackage: func(name string) (string, bool) { return name, true },
		LookupSym:     func(_, _ string) bool { return true },
	}
	blocks := p.Parse(generatorMarker.ReplaceAllString(text, "")).Content
	for i := 0; i < len(blocks); i++ {
		switch block := blocks[i].(type) {
		case *comment.List:
			for _, item := range block.Items {
				blocks = append(blocks, item.Content...)
			}
		case *comment.Paragraph:
			for _, part := range block.Text {
				if link, ok := part.(*comment.DocLink); ok {
					links = append(links, link)
				}
			}
		}
	}
	return links
}

// sourceIndex knows what packages declare, from their syntax alone.
type sourceIndex struct {
	// t fails if a file cannot be read.
	t *testing.T
	// files has the positions in all parsed files.
	files *token.FileSet
	// own lists the packages in the tree that is checked.
	own []*sourcePackage
	// byDir also has the other packages that a link has led to, so each is parsed once.
	byDir map[string]*sourcePackage
	// dirs caches the results of find by import path.
	dirs map[string]string
}

func (x *sourceIndex) readTree(root string) {
	err := filepath.WalkDir(root, func(dir string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		isOutput := dir == "build" || dir == "dist" || entry.Name() == "node_modules"
		isHidden := dir != root && strings.HasPrefix(entry.Name(), ".")
		if isOutput || isHidden || entry.Name() == "testdata" {
			return filepath.SkipDir
		}
		x.own = append(x.own, x.read(dir))
		return nil
	})
	if err != nil {
		x.t.Fatal(err)
	}
}

func (x *sourceIndex) read(dir string) *sourcePackage {
	if p := x.byDir[dir]; p != nil {
		return p
	}
	p := &sourcePackage{
		dir: dir, imports: map[string][]string{},
		symbols: map[string]bool{}, embeds: map[string][]ast.Expr{},
	}
	x.byDir[dir] = p
	names, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		x.t.Fatal(err)
	}
	for _, name := range names {
		file, err := parser.ParseFile(x.files, name, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			x.t.Fatal(err)
		}
		p.add(file)
	}
	return p
}

// unexported matches a name with a dot or a capital in it. A single lowercase word may be prose.
var unexported = regexp.MustCompile(`^(\w+\.\w+|[a-z]\w*[A-Z]\w*)$`)

func (x *sourceIndex) hasTarget(from *sourcePackage, link *comment.DocLink) bool {
	// The parser takes all that does not end in an exported name for a package.
	if link.Name == "" {
		return from.symbols[link.ImportPath] || !unexported.MatchString(link.ImportPath)
	}
	if link.ImportPath == "" {
		return x.declares(from, link.Recv, link.Name)
	}
	// In a link to a member of an unexported type, the parser takes the type for a package.
	if link.Recv == "" && x.declares(from, link.ImportPath, link.Name) {
		return true
	}
	return x.declaredIn(from, link.ImportPath, link.Recv, link.Name)
}

// declares reports whether a package has a symbol, or else whether its type recv has that member.
func (x *sourceIndex) declares(p *sourcePackage, recv, name string) bool {
	if recv == "" {
		return p.symbols[name]
	}
	return p.symbols[recv+"."+name] || slices.ContainsFunc(p.embeds[recv], func(e ast.Expr) bool {
		pkg, embedded := typeName(e)
		if pkg == "" {
			return x.declares(p, embedded, name)
		}
		return x.declaredIn(p, pkg, embedded, name)
	})
}

// declaredIn is declares for the package that another one calls pkg. That need not be imported:
// a comment may also point to a higher layer.
func (x *sourceIndex) declaredIn(from *sourcePackage, pkg, recv, name string) bool {
	importPaths := append(slices.Clone(from.imports[pkg]), pkg)
	for _, importPath := range importPaths {
		for _, p := range x.own {
			if filepath.Base(p.dir) == path.Base(importPath) && x.declares(p, recv, name) {
				return true
			}
		}
	}
	return slices.ContainsFunc(importPaths, func(importPath string) bool {
		dir := x.find(from, importPath)
		return dir != "" && x.declares(x.read(dir), recv, name)
	})
}

// find returns the directory of a package of the standard library or of a required module, or "".
func (x *sourceIndex) find(from *sourcePackage, importPath string) string {
	if dir, known := x.dirs[importPath]; known {
		return dir
	}
	list := exec.CommandContext(x.t.Context(), "go", "list", "-e", "-find", "-f={{.Dir}}", importPath)
	list.Dir = from.dir
	out, err := list.Output()
	if err != nil {
		x.t.Fatalf("find package %s for %s: %v", importPath, from.dir, err)
	}
	x.dirs[importPath] = strings.TrimSpace(string(out))
	return x.dirs[importPath]
}

// sourcePackage holds the Go files of one directory, with their tests.
type sourcePackage struct {
	// dir is the directory.
	dir string
	// files are the parsed files, sorted by name.
	files []*ast.File
	// imports maps each name under which some file imports a package to the import paths.
	imports map[string][]string
	// symbols has the names at the top level, and "Type.Member" for each field and method.
	symbols map[string]bool
	// embeds lists for each type the other types whose members it has, too.
	embeds map[string][]ast.Expr
}

func (p *sourcePackage) add(file *ast.File) {
	p.files = append(p.files, file)
	ast.Inspect(file, func(n ast.Node) (descend bool) {
		switch n := n.(type) {
		case *ast.File, *ast.GenDecl:
			return true
		case *ast.ImportSpec:
			p.addImport(n)
		case *ast.ValueSpec:
			for _, name := range n.Names {
				p.symbols[name.Name] = true
			}
		case *ast.FuncDecl:
			p.addFunc(n)
		case *ast.TypeSpec:
			p.addType(n.Name.Name, n.Type)
		}
		return false
	})
}

func (p *sourcePackage) addImport(spec *ast.ImportSpec) {
	importPath := strings.Trim(spec.Path.Value, `"`)
	name := path.Base(importPath)
	if spec.Name != nil {
		name = spec.Name.Name
	}
	if !slices.Contains(p.imports[name], importPath) {
		p.imports[name] = append(p.imports[name], importPath)
	}
}

func (p *sourcePackage) addFunc(f *ast.FuncDecl) {
	name := f.Name.Name
	if f.Recv != nil {
		_, recv := typeName(f.Recv.List[0].Type)
		name = recv + "." + name
	}
	p.symbols[name] = true
}

func (p *sourcePackage) addType(name string, definition ast.Expr) {
	p.symbols[name] = true
	var members []*ast.Field
	switch d := definition.(type) {
	case *ast.StructType:
		members = d.Fields.List
	case *ast.InterfaceType:
		members = d.Methods.List
	case *ast.Ident, *ast.SelectorExpr:
		p.embeds[name] = append(p.embeds[name], d)
	}
	for _, member := range members {
		for _, ident := range member.Names {
			p.symbols[name+"."+ident.Name] = true
		}
		_, embedded := typeName(member.Type)
		if member.Names == nil && embedded != "" {
			p.symbols[name+"."+embedded] = true
			p.embeds[name] = append(p.embeds[name], member.Type)
		}
	}
}

// typeName returns the name of a type without a star and type arguments, or "" if it has none.
func typeName(e ast.Expr) (pkg, name string) {
	switch e := e.(type) {
	case *ast.Ident:
		return "", e.Name
	case *ast.SelectorExpr:
		_, pkg = typeName(e.X)
		return pkg, e.Sel.Name
	case *ast.StarExpr:
		return typeName(e.X)
	case *ast.IndexExpr:
		return typeName(e.X)
	case *ast.IndexListExpr:
		return typeName(e.X)
	}
	return "", ""
}
