package chaos

import (
	"context"
	"encoding/base64"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
)

// checkLogs searches the logs of all of Herald's pods for secrets and crashes. Light nodes also
// keep the logs of deleted pods.
func (c *cluster) checkLogs(ctx context.Context) (violations []string, err error) {
	webhook, err := c.client.CoreV1().Secrets(herald.Namespace).Get(ctx, "metallb-webhook-cert", metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	keys, err := privateKeys(webhook.Data)
	if err != nil {
		return nil, err
	}
	var gossipKeys []string
	for _, key := range c.gossipKeys {
		gossipKeys = append(gossipKeys, encodings(key)...)
	}
	for name, texts := range map[string][]string{
		"the BGP password":       encodings(routerPassword),
		"the gossip key":         gossipKeys,
		"a private key":          keys,
		"a token":                {"eyJhbGciOi"}, // every service account token starts with this text, which is `{"alg":` in base64
		"the message of a panic": {"panic: ", "fatal error: "},
	} {
		files, err := c.searchLogs(ctx, texts)
		if err != nil {
			return nil, err
		}
		if files != "" {
			violations = append(violations, fmt.Sprintf("%s is in %s", name, files))
		}
	}
	return violations, nil
}

const pemKeyType = "PRIVATE KEY"

// privateKeys returns the texts that would reveal a Secret's private keys in a log.
func privateKeys(data map[string][]byte) (texts []string, err error) {
	for _, text := range data {
		key, _ := pem.Decode(text)
		if key == nil || !strings.HasSuffix(key.Type, pemKeyType) {
			continue
		}
		// Use only the encoded forms: the plain form contains line feeds, and grep would treat
		// each line as a separate pattern.
		texts = slices.Concat(texts, encodings(string(text))[1:], encodings(string(key.Bytes))[1:])
	}
	if texts == nil {
		return nil, errors.New("find the webhook's private key: its Secret contains none")
	}
	return append(texts, pemKeyType), nil
}

// encodings returns a secret as plain text, in base64 and in hexadecimal.
func encodings(secret string) []string {
	return []string{secret, strings.TrimRight(base64.StdEncoding.EncodeToString([]byte(secret)), "="), hex.EncodeToString([]byte(secret))}
}

// searchLogs returns the names of the log files that contain any of the texts.
func (c *cluster) searchLogs(ctx context.Context, texts []string) (found string, err error) {
	grep := "grep --fixed-strings --files-with-matches"
	for _, text := range texts {
		grep += fmt.Sprintf(" --regexp='%s'", text)
	}
	for _, node := range c.lab.NodeNames() {
		files, err := c.lab.Exec(ctx, node, "sh", "-c", grep+" /var/log/"+herald.Namespace+"_*.log || [ $? = 1 ]")
		if err != nil {
			return "", err
		}
		for file := range strings.FieldsSeq(files) {
			found += fmt.Sprintf(" %s on %s", file, node)
		}
	}
	return strings.TrimSpace(found), nil
}
