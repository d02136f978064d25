package lab

import (
	"fmt"
	"slices"
	"strings"
)

// Families are the IP families of a cluster's hosts, pods and Services. The primary family comes first.
type Families string

// The values of Families.
const (
	IPv4First Families = "IPv4,IPv6" // the default
	IPv6First Families = "IPv6,IPv4"
	IPv4Only  Families = "IPv4"
	IPv6Only  Families = "IPv6"
)

func (f Families) check() error {
	if all := []Families{IPv4First, IPv6First, IPv4Only, IPv6Only}; !slices.Contains(all, f) {
		return fmt.Errorf("IP families %q: want one of %q", f, all)
	}
	return nil
}

// choose returns one value for each family.
func (f Families) choose(v4, v6 string) (chosen []string) {
	for family := range strings.SplitSeq(string(f), ",") {
		chosen = append(chosen, map[string]string{"IPv4": v4, "IPv6": v6}[family])
	}
	return chosen
}

// list returns the values that choose returns, separated by commas.
func (f Families) list(v4, v6 string) string { return strings.Join(f.choose(v4, v6), ",") }

// addresses returns the addresses of the families, the primary one first.
func (f Families) addresses(a Addresses) []string { return f.choose(a.V4.String(), a.V6.String()) }

// commands removes each ip command that contains an address whose family the cluster does not have.
func (f Families) commands(all []string) []string {
	return slices.DeleteFunc(all, func(c string) bool {
		return f == IPv4Only && strings.Contains(c, ":") || f == IPv6Only && strings.Contains(c, ".")
	})
}
