package main

import (
	"errors"
	"flag"
	"strings"
	"testing"
)

func TestInvalidCommandLines(t *testing.T) {
	for _, c := range []struct{ name, line, want string }{
		{"unknown command", "fly", "unknown command: fly"},
		{"kill without a node", "kill", "usage: lab kill NODE"},
		{"poweron with two nodes", "poweron node1 node2", "usage: lab poweron NODE"},
		{"cable to a third network", "cable node1 out eth2", "usage: lab cable HOST"},
		{"cable neither in nor out", "cable node1 sideways", "want in, out or isolated"},
		{"pod network with an unknown action", "pod-network node1 pause", "usage: lab pod-network NODE"},
		{"pod network late without a duration", "pod-network node1 late soon", "want a duration"},
		{"busy without a node", "busy --bursts", "usage: lab busy NODE"},
		{"busy with two nodes", "busy node1 node2", "usage: lab busy NODE"},
		{"proxy without an action", "proxy node1", "usage: lab proxy NODE"},
		{"exec without a command", "exec client", "usage: lab exec HOST COMMAND..."},
		{"load without an image", "load", "usage: lab load IMAGE.tar..."},
		{"probe without a port", "probe client 192.0.2.1", "192.0.2.1"},
		{"up with an argument", "up node1", "usage: lab up"},
		{"routers with an argument", "routers router", "usage: lab routers"},
	} {
		t.Run(c.name, func(t *testing.T) {
			err := run(t.Context(), strings.Fields(c.line), &strings.Builder{})
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("lab %s: got %v, want an error with %q", c.line, err, c.want)
			}
		})
	}
}

func TestNoCommandShowsUsage(t *testing.T) {
	if err := run(t.Context(), nil, &strings.Builder{}); !errors.Is(err, flag.ErrHelp) {
		t.Errorf("got %v", err)
	}
}

func TestHelpListsAllCommands(t *testing.T) {
	var out strings.Builder
	if err := run(t.Context(), []string{"help"}, &out); err != nil {
		t.Fatal(err)
	}
	for _, c := range commands {
		if !strings.Contains(out.String(), c.name+" "+c.args) {
			t.Errorf("the help text does not contain %s", c.name)
		}
	}
}
