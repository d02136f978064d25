package nft

import (
	"errors"
	"testing"

	"github.com/google/nftables"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

func TestAKernelWithoutNftablesGetsNoTransaction(t *testing.T) {
	usual := connOption
	defer func() { connOption = usual }()
	connOption = nftables.WithTestDial(func(request []netlink.Message) ([]netlink.Message, error) {
		if len(request) > 1 {
			t.Error("got a transaction, whose acknowledgments would never come")
		}
		return nil, unix.EINVAL
	})
	table := Table{table: &nftables.Table{Family: nftables.TableFamilyINet, Name: "test"}}
	c, err := table.beginWithDeletion()
	if err == nil {
		err = c.Flush()
	}
	if !errors.Is(err, unix.EINVAL) {
		t.Errorf("got %v, want the kernel's error", err)
	}
}
