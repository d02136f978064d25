package herald_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strings"
	"testing"
)

// These limits keep files and types easy to read.
const (
	maxLinesPerFile   = 400
	maxFieldsPerType  = 15
	maxMethodsPerType = 20
)

func TestFilesAndTypesAreSmall(t *testing.T) {
	for _, p := range packages(t) {
		files := token.NewFileSet()
		methods := map[string]int{}
		for _, name := range p.GoFiles {
			path := filepath.Join(p.Dir, name)
			file, err := parser.ParseFile(files, path, nil, parser.ParseComments)
			if err != nil {
				t.Fatal(err)
			}
			if ast.IsGenerated(file) {
				continue
			}
			if n := files.File(file.Pos()).LineCount(); n > maxLinesPerFile {
				t.Errorf("%s has %d lines, and the limit is %d: split the file", path, n, maxLinesPerFile)
			}
			countMethods(file, methods)
			// MetalLB's API determines the fields of the API types.
			if !strings.HasPrefix(p.name(), "api/") {
				checkFields(t, p.name(), file)
			}
		}
		for name, n := range methods {
			if n > maxMethodsPerType {
				t.Errorf("%s.%s has %d methods, and the limit is %d: split the type", p.name(), name, n, maxMethodsPerType)
			}
		}
	}
}

// countMethods adds the methods of a file to the count of each receiver type.
func countMethods(file *ast.File, methods map[string]int) {
	for _, d := range file.Decls {
		f, ok := d.(*ast.FuncDecl)
		if !ok || f.Recv == nil {
			continue
		}
		// The first identifier is the name of the type, also in *T and T[K].
		for n := range ast.Preorder(f.Recv.List[0].Type) {
			if name, ok := n.(*ast.Ident); ok {
				methods[name.Name]++
				break
			}
		}
	}
}

func checkFields(t *testing.T, pkg string, file *ast.File) {
	t.Helper()
	for n := range ast.Preorder(file) {
		spec, ok := n.(*ast.TypeSpec)
		if !ok {
			continue
		}
		if s, ok := spec.Type.(*ast.StructType); ok && s.Fields.NumFields() > maxFieldsPerType {
			t.Errorf("%s.%s has %d fields, and the limit is %d: split the type", pkg, spec.Name, s.Fields.NumFields(), maxFieldsPerType)
		}
	}
}
