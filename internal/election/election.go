// Package election chooses the node that announces an address. The result depends only on the candidates and the
// address, so all speakers with the same view choose the same node without exchanging messages.
package election

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"net/netip"

	"github.com/herald-lb/herald/internal/lb"
)

// Candidate is a node that can announce an address.
type Candidate struct {
	Node lb.NodeName
	// Score is the sum of the weights of all preferences that select the node.
	Score int
}

// Owner returns the candidate with the highest score. If scores are equal, the candidate with the lowest SHA-256 of "node#address" wins, as in MetalLB.
// Owner returns "" if there are no candidates.
func Owner(addr netip.Addr, candidates []Candidate) lb.NodeName {
	var owner Candidate
	var lowest [sha256.Size]byte
	address := addr.String()
	for i, c := range candidates {
		if i > 0 && c.Score < owner.Score {
			continue
		}
		h := hash(c.Node, address)
		if i == 0 || cmp.Or(cmp.Compare(owner.Score, c.Score), bytes.Compare(h[:], lowest[:]), cmp.Compare(c.Node, owner.Node)) < 0 {
			owner, lowest = c, h
		}
	}
	return owner.Node
}

func hash(node lb.NodeName, address string) [sha256.Size]byte {
	text := make([]byte, 0, 128) // avoids a heap allocation: in practice, 128 bytes are enough for any node name
	text = append(text, node...)
	text = append(text, '#')
	return sha256.Sum256(append(text, address...))
}
