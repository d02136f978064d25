package lab

import (
	"context"
	"errors"
	"io/fs"
	"os"

	"github.com/herald-lb/herald/e2e/lab/binaries"
)

// recordName adds the name of a lab to the file in HERALD_LAB_RECORD, if that is set.
// tools/test-binary.sh removes these labs, even if the program that has started them crashes.
func recordName(name string) error {
	record := os.Getenv("HERALD_LAB_RECORD")
	if record == "" {
		return nil
	}
	file, err := os.OpenFile(record, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = file.WriteString(name + "\n")
	return errors.Join(err, file.Close())
}

// Purge takes down all labs of this machine, and removes their files and the cache of programs.
func Purge(ctx context.Context) error {
	entries, err := os.ReadDir(stateRoot)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, entry := range entries {
		if !entry.IsDir() {
			continue
		}
		if err := Down(ctx, entry.Name()); err != nil {
			return err
		}
	}
	return errors.Join(os.RemoveAll(stateRoot), binaries.RemoveCache())
}
