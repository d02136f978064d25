package lab

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

func (l *Lab) etcdData() string     { return filepath.Join(l.dir(), "etcd") }
func (l *Lab) etcdSnapshot() string { return filepath.Join(l.dir(), "etcd-snapshot") }

// SnapshotEtcd copies the data of etcd on the host "control", for RestoreEtcd.
func (l *Lab) SnapshotEtcd() error {
	etcd, err := l.program(Control, Etcd)
	if err != nil {
		return err
	}
	if err := errors.Join(os.RemoveAll(l.etcdSnapshot()), etcd.Signal(syscall.SIGSTOP)); err != nil {
		return err
	}
	err = os.CopyFS(l.etcdSnapshot(), os.DirFS(l.etcdData()))
	return errors.Join(err, etcd.Signal(syscall.SIGCONT))
}

// RestoreEtcd takes etcd back to the last snapshot, with the revision of that time. It restarts the
// control plane, and nothing on the nodes.
func (l *Lab) RestoreEtcd(ctx context.Context) error {
	for _, component := range slices.Backward(components) {
		if err := l.KillComponent(component); err != nil {
			return err
		}
	}
	if err := os.RemoveAll(l.etcdData()); err != nil {
		return err
	}
	if err := os.Rename(l.etcdSnapshot(), l.etcdData()); err != nil {
		return err
	}
	return l.startControlPlane(ctx, Control)
}
