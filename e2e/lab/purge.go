package lab

import (
	"context"
	"errors"
	"io/fs"
	"os"

	"github.com/herald-lb/herald/e2e/lab/binaries"
)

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
