package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// deploy pushes the images and installs Herald. It runs all checks that need no image before the
// build, which can take minutes.
func deploy(ctx context.Context, s settings) error {
	registry, err := newRegistry(s)
	if err != nil {
		return err
	}
	c, err := connectForInstall(ctx, s)
	if err != nil {
		return err
	}
	if s.platforms == nil {
		if s.platforms, err = c.platforms(ctx); err != nil {
			return err
		}
	}
	if err := publish(ctx, s, registry); err != nil {
		return err
	}
	m, err := readHerald(writtenManifest)
	if err != nil {
		return err
	}
	return c.install(ctx, m)
}

// push pushes the images, and writes the files for Helm, kustomize and kubectl.
func push(ctx context.Context, s settings) error {
	registry, err := newRegistry(s)
	if err != nil {
		return err
	}
	if s.platforms, err = choosePlatforms(ctx, s); err != nil {
		return err
	}
	if err := publish(ctx, s, registry); err != nil {
		return err
	}
	say("\nThe cluster is unchanged. These files name the images:\n%s", describeFiles)
	return nil
}

// archives writes the images as files, and the files for Helm, kustomize and kubectl.
func archives(ctx context.Context, s settings) (err error) {
	if s.platforms, err = choosePlatforms(ctx, s); err != nil {
		return err
	}
	images, err := buildImages(ctx, s, importedImages)
	if err != nil {
		return err
	}
	if err := writeFiles(images); err != nil {
		return err
	}
	say("\nThe cluster is unchanged. Next:\n1. %s\n2. Run \"make deploy-archives\", or use one of these files:\n%s", importRemedy, describeFiles)
	return nil
}

// deployArchives installs Herald with the images that the user has imported. It builds nothing, so
// that the images still match.
func deployArchives(ctx context.Context, s settings) error {
	m, err := readHerald(writtenManifest)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !m.imported() {
		return problem{outputDir + " has no archives", `Run "make archives" first.`}
	} else if err != nil {
		return err
	}
	c, err := connectForInstall(ctx, s)
	if err != nil {
		return err
	}
	return c.install(ctx, m)
}

// connectForInstall connects to the cluster, and checks that Herald can be installed there. It
// changes nothing.
func connectForInstall(ctx context.Context, s settings) (*cluster, error) {
	m, err := readHerald(sourceManifest)
	if err != nil {
		return nil, err
	}
	c, err := connect(ctx, s)
	if err != nil {
		return nil, err
	}
	if err := checkKubernetesVersion(c.version); err != nil {
		return nil, err
	}
	if err := c.checkPermissions(ctx, permissionsToInstall(m)); err != nil {
		return nil, err
	}
	found, err := c.findInstallations(ctx)
	if err != nil {
		return nil, err
	}
	c.migrates = s.migrate && hasMetalLB(found)
	for _, i := range found {
		if err := i.checkReplace(s.migrate); err != nil {
			return nil, err
		}
		say("%s; its pods will be replaced node by node if they differ", i)
		if i.herald { // MetalLB's native mode refuses graceful restart
			c.warnOfBrokenConnections(ctx)
		}
		if err := c.warnOfLostSpeakers(ctx, m); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// choosePlatforms needs the cluster only if the user has named no platforms.
func choosePlatforms(ctx context.Context, s settings) (platforms []v1.Platform, err error) {
	if s.platforms != nil {
		return s.platforms, nil
	}
	c, err := connect(ctx, s)
	if err == nil {
		platforms, err = c.platforms(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("%w\nTo build without the cluster, name the platforms of its nodes: add PLATFORMS=linux/amd64,linux/arm64", err)
	}
	return platforms, nil
}

func publish(ctx context.Context, s settings, registry *registry) error {
	if err := registry.checkAccess(); err != nil {
		return err
	}
	images, err := buildImages(ctx, s, s.images)
	if err != nil {
		return err
	}
	if err := registry.push(ctx, images); err != nil {
		return err
	}
	return writeFiles(images)
}

// install changes the cluster. It replaces no running pod before all nodes have the images.
func (c *cluster) install(ctx context.Context, m manifest) error {
	if err := c.apply(ctx, m.ofKind("Namespace")); err != nil {
		return err
	}
	if err := c.usePullSecret(ctx, m); err != nil {
		return err
	}
	say("Checking that the nodes get the images")
	if err := c.checkImages(ctx, m); err != nil {
		return err
	}
	if c.migrates {
		if err := c.protectConnections(ctx); err != nil {
			return err
		}
	}
	say("Applying %s to context %q", writtenManifest, c.context)
	if err := c.apply(ctx, m); err != nil {
		return err
	}
	if err := c.awaitRollout(ctx); err != nil {
		return err
	}
	// After a failure above, the second chance of a migration stays until the next run.
	if err := c.delete(ctx, retired()); err != nil {
		return err
	}
	if c.migrates {
		say("\nHerald is ready in context %q. Check that the Services are announced:\n"+
			"  go install ./cmd/kubectl-herald\n  kubectl herald status --context %[1]q\n%smigrate/_index.md has the next steps.", c.context, docs)
		return nil
	}
	say("\nHerald is ready in context %q. It needs addresses for Services. If it has none yet, these commands propose some:\n"+
		"  go install ./cmd/kubectl-herald\n  kubectl herald init --context %[1]q\n%sstart/_index.md has the next steps.", c.context, docs)
	return nil
}
