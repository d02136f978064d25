// Lab-programs fills the cache of the lab. A lab does that by itself when it starts. But this
// program imports no library, so it compiles in seconds, and can download while Herald compiles.
package main

import (
	"context"
	"fmt"
	"os"

	"github.com/herald-lb/herald/e2e/lab/binaries"
)

func main() {
	progress := func(format string, args ...any) { fmt.Printf(format+"\n", args...) }
	_, err := binaries.Ensure(context.Background(), os.Getenv("HERALD_LAB_KUBERNETES"), progress)
	if err != nil {
		fmt.Fprintln(os.Stderr, "lab-programs:", err)
		os.Exit(1)
	}
}
