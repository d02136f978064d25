package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/lab"
)

const pprofPort = "6060"

// profiled calls the function "measure". With -profile, it records profiles of the pods meanwhile:
// NAME/COMPONENT-heap.pprof at the end, and a COMPONENT-cpu-N.pprof every 5 s, because the programs
// need to know the length of a profile in advance. "go tool pprof" adds up several files.
func (t *trial) profiled(ctx context.Context, name string, pods []*corev1.Pod, measure func() error) error {
	if t.profile == "" {
		return measure()
	}
	dir := filepath.Join(t.profile, strings.ReplaceAll(t.commit, " ", "-"), name)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	measuring, stop := context.WithCancel(ctx)
	var recorders errgroup.Group
	for _, p := range pods {
		recorders.Go(func() error {
			prefix := filepath.Join(dir, p.Labels["component"])
			earlier, err := filepath.Glob(prefix + "-cpu-*.pprof")
			for _, file := range earlier {
				err = errors.Join(err, os.Remove(file))
			}
			for n := 0; err == nil && measuring.Err() == nil; n++ {
				err = t.fetchProfile(ctx, p, "profile?seconds=5", fmt.Sprintf("%s-cpu-%03d.pprof", prefix, n))
			}
			return errors.Join(err, t.fetchProfile(ctx, p, "heap?gc=1", prefix+"-heap.pprof"))
		})
	}
	err := measure()
	stop()
	t.progress("profiles are in %s", dir)
	return errors.Join(err, recorders.Wait())
}

func (t *trial) fetchProfile(ctx context.Context, p *corev1.Pod, path, file string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+net.JoinHostPort(p.Status.PodIP, pprofPort)+"/debug/pprof/"+path, http.NoBody)
	if err != nil {
		return err
	}
	client := http.Client{Transport: &http.Transport{DialContext: t.cluster.DialFrom(lab.Control), DisableKeepAlives: true}}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("get %s: %s: %s", request.URL, response.Status, body)
	}
	return os.WriteFile(file, body, 0o644)
}
