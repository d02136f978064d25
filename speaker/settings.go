package main

import (
	"github.com/herald-lb/herald/internal/speaker/reporter"
)

// This file gives each package its part of the options.

func (o *options) reporter() reporter.Settings {
	return reporter.Settings{Namespace: o.Namespace, PodName: o.PodName, Node: o.node}
}
