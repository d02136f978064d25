package member

import (
	"bytes"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"net/netip"
	"os"
)

// The limits of a secret, in bytes.
const minSecret, maxSecret = 16, 64 << 10

// deriveKey writes the key for an address into a file. An init container does that, so that the
// process which listens on the network never sees the secret of the cluster.
func deriveKey(from, to string, address netip.Addr) error {
	secret, err := readSecret(from)
	if err != nil {
		return fmt.Errorf("--derive-key-from: %w", err)
	}
	key, err := hkdf.Key(sha256.New, secret, nil, "herald api-server-address "+address.String(), sha256.Size)
	if err == nil {
		err = os.WriteFile(to, []byte(hex.EncodeToString(key)), 0o600)
	}
	if err != nil {
		return fmt.Errorf("--key-file: %w", err)
	}
	return nil
}

// readSecret returns the content of a file, without white space at its ends.
func readSecret(file string) ([]byte, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, maxSecret+1))
	if err != nil {
		return nil, err
	}
	secret := bytes.TrimSpace(content)
	if len(secret) < minSecret || len(content) > maxSecret {
		return nil, fmt.Errorf("%s must have between %d and %d bytes", file, minSecret, maxSecret)
	}
	return secret, nil
}
