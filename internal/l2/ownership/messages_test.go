package ownership

import (
	"encoding/json"
	"strings"
	"testing"
	"time"
)

// These are the formats of commit 197dc21.
func TestOldSpeakersAndNewOnesReadEachOther(t *testing.T) {
	for _, text := range []string{
		`{"leaving":"b","returns":true}`, `{"crashed":"b","silent":400000000}`, `{"check":"10.0.0.2","from":"c"}`, `{"works":"10.0.0.2"}`, `{"interrupted":"10.0.0.0/16"}`,
	} {
		m, err := ParseMessage([]byte(text))
		if again, _ := json.Marshal(m); err != nil || string(again) != text {
			t.Errorf("%s becomes %s, %v", text, again, err)
		}
	}
	for _, text := range []string{`{"unusable":true}`, `{"proxyDown":true,"networks":["eth0 10.0.0.2/16","eth1 ::/0"]}`} {
		if again, _ := json.Marshal(ParseReport([]byte(text))); string(again) != text {
			t.Errorf("%s becomes %s", text, again)
		}
	}
	if r := ParseReport([]byte("not JSON")); !r.equal(Report{}) {
		t.Errorf("metadata in another format becomes %+v", r)
	}
}

func TestAnOldSpeakerLearnsThatItWasReplaced(t *testing.T) {
	f := threeNodes()
	f.failover()
	f.silent = nil
	f.sent = nil
	f.pass(100 * time.Millisecond)
	if len(f.sent) != 1 || f.sent[0].Interrupted.String() != "10.0.0.0/16" {
		t.Errorf("sent %+v, want the interrupted network", f.sent)
	}
}

func TestStatesBeyondTheLimitsAreRefused(t *testing.T) {
	many := func(element string) string { return "[" + strings.Repeat(element+",", maxLinks) + element + "]" }
	for name, fields := range map[string]string{
		"no run":           `"report":{}`,
		"many links":       `"report":{"run":1},"links":` + many(`{"name":"a"}`),
		"many holders":     `"report":{"run":1},"holds":[{"holders":` + many(`"a"`) + `}]`,
		"a long tolerance": `"report":{"run":1},"tolerance":31000000000`,
		"a negative age":   `"report":{"run":1},"holds":[{"age":-1}]`,
		"an invalid MAC":   `"report":{"run":1},"links":[{"mac":"x"}]`,
	} {
		if _, err := ParseMessage([]byte(`{"state":{"from":"b",` + fields + `}}`)); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
}

// No report or message may crash a speaker or keep it from sleeping.
func FuzzMessages(f *testing.F) {
	f.Add(`{"run":5,"networks":["eth0 10.0.0.2/16"]}`, `{"state":{"from":"b","ask":1,"report":{"run":5,"seq":2,"networks":["eth0 10.0.0.2/16"]},`+
		`"lost":["eth1 ::/0"],"links":[{"name":"eth1","mac":"02:00:00:00:00:07"}],"holds":[{"holders":["c","x","b"],"uncertain":true,"age":7,"addresses":["`+ofB.String()+`"]}]}}`)
	f.Add(`{}`, `{"crashed":"b","silent":-5}`)
	f.Add(`{"unusable":true}`, `{"check":"10.0.0.3","from":"b"}`)
	f.Fuzz(func(t *testing.T, report, text string) {
		m, _ := ParseMessage([]byte(text))
		cluster := threeNodes(web("web", ofB))
		cluster.step(Member{member("b", "10.0.0.2/16").Peer, ParseReport([]byte(report))})
		cluster.step(m)
		for steps := 0; cluster.next <= cluster.now; steps++ {
			cluster.step()
			if steps > 10 {
				t.Fatal("the Machine does not sleep")
			}
		}
		cluster.pass(time.Second)
	})
}
