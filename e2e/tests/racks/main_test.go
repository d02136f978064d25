//go:build e2e

package racks

import (
	"context"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// root is the root directory of the repository.
const root = "../../.."

// cluster has three light nodes, Herald and three web pods.
var cluster *lab.Lab

func TestMain(m *testing.M) {
	options := lab.Options{Name: "racks", Light: true, Programs: herald.Programs(root)}
	herald.Fixture{Lab: options, SetUp: setUp, BeforeTests: enter}.Run(m)
}

func setUp(ctx context.Context, l *lab.Lab) error {
	if err := herald.InstallLight(ctx, l, root); err != nil {
		return err
	}
	return herald.DeployWeb(ctx, l, routedObjects)
}

func enter(_ context.Context, l *lab.Lab) error {
	cluster = l
	return nil
}
