package config_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

func TestTrailingNewlineInPasswordIsIgnored(t *testing.T) {
	for stored, want := range map[lb.Secret]lb.Secret{
		"hunter2": "hunter2", "hunter2\n": "hunter2", "hunter2\r\n": "hunter2", " two\nlines \n": " two\nlines ", "\n": "",
	} {
		for _, fromSecret := range []bool{true, false} {
			var peer v1beta2.BGPPeer
			peer.Name, peer.Spec = "tor", v1beta2.BGPPeerSpec{MyASN: 1, PeerASN: 2, PeerAddress: "192.0.2.1", Password: string([]byte(stored))}
			o := config.Objects{Peers: []v1beta2.BGPPeer{peer}}
			if fromSecret {
				o.Peers[0].Spec.Password, o.Peers[0].Spec.PasswordSecret.Name = "", "key"
				o.Secrets = []config.Secret{{Name: "key", Type: string(corev1.SecretTypeBasicAuth), Password: stored}}
			}
			c, problems := config.Parse(o)
			if fromSecret && want == "" {
				if len(problems) != 1 {
					t.Errorf("an empty password in a Secret: problems %v", problems)
				}
				continue
			}
			if len(problems) > 0 || c.Peers[0].Password != want {
				t.Errorf("%q is used as %q, problems %v", string([]byte(stored)), string([]byte(c.Peers[0].Password)), problems)
			}
			if notices := config.Notices(o); (len(notices) == 1) != (stored != want) {
				t.Errorf("%q: notices %v", string([]byte(stored)), notices)
			}
		}
	}
}
