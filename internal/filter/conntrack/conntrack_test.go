package conntrack

import "testing"

func FuzzParseFlow(f *testing.F) {
	f.Add([]byte{12, 0, 1, 0x80, 8, 0, 1, 0x80, 4, 0, 1, 0})
	f.Fuzz(func(t *testing.T, entry []byte) {
		if flow := parseFlow(entry); flow.IsOpen && flow.Protocol != 6 {
			t.Errorf("protocol %d has an open connection", flow.Protocol)
		}
	})
}
