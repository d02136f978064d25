// Command deploy installs Herald from this clone into a cluster, and removes it. It needs no root,
// no kubectl and no container engine. The Makefile runs it in the root folder. Each command is a
// target of the Makefile, and each setting is a variable:
//
//	deploy deploy|push|archives|deploy-archives|undeploy NAME=VALUE...
//
// An error says what happened in its first line, and what to do in the following lines.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"k8s.io/klog/v2"
)

var commands = map[string]func(context.Context, settings) error{
	"deploy": deploy, "push": push, "archives": archives, "deploy-archives": deployArchives, "undeploy": undeploy,
}

func main() {
	// client-go logs errors that it also returns.
	klog.LogToStderr(false)
	klog.SetOutput(io.Discard)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal ends the program at once
	err := run(ctx, os.Args[1:])
	if err != nil && ctx.Err() != nil {
		err = errors.New("interrupted\nRun the command again to continue")
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "\nError: %v\n\n", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	if len(args) == 0 || commands[args[0]] == nil {
		return errors.New("no such command\nRun \"make\" for a list")
	}
	s, err := parseSettings(args[1:])
	if err != nil {
		return err
	}
	return commands[args[0]](ctx, s)
}

// say prints a line of progress.
func say(format string, args ...any) { fmt.Printf(format+"\n", args...) }

// problem is an error with instructions for the user.
type problem struct{ what, remedy string }

func (p problem) Error() string { return p.what + "\n" + p.remedy }

// docs is the folder of the manual in a clone.
const docs = "website/content/docs/"
