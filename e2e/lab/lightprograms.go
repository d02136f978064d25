package lab

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/herald-lb/herald/e2e/lab/binaries"
)

func (l *Lab) programsDir() string { return filepath.Join(l.dir(), "programs") }

// ReplacePrograms replaces programs of the option Programs. Containers that run keep the old program.
func (l *Lab) ReplacePrograms(programs map[string]string) error {
	for image, file := range programs {
		path := filepath.Join(l.programsDir(), programName(image))
		if err := errors.Join(copyFile(file, path+".new", 0o755), os.Rename(path+".new", path)); err != nil {
			return fmt.Errorf("replace the program of image %s: %w", image, err)
		}
	}
	return nil
}

func programName(image string) string { return strings.ReplaceAll(image, "/", "_") }

// writePrograms copies the programs for light nodes into a directory that the nodes mount, and
// writes a list of images and their programs. The list always has the images "web" and "nginx",
// which run the same program. The documentation uses "nginx".
func (l *Lab) writePrograms(programs map[string]string) error {
	if err := os.MkdirAll(l.programsDir(), 0o755); err != nil {
		return err
	}
	web, _, _ := strings.Cut(binaries.WebImage, ":")
	program := inNode(l.binaries.Cache, l.binaries.Web)
	list := fmt.Sprintf("%s %s\nnginx %s\n", web, program, program)
	for image, file := range programs {
		name := programName(image)
		if err := copyFile(file, filepath.Join(l.programsDir(), name), 0o755); err != nil {
			return fmt.Errorf("copy the program of image %s: %w", image, err)
		}
		list += fmt.Sprintf("%s /run/lab/programs/%s\n", image, name)
	}
	return os.WriteFile(filepath.Join(l.programsDir(), "list"), []byte(list), 0o644)
}
