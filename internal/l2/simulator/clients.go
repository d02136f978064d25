package simulator

import (
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// client is a machine with an ARP cache. It keeps a connection open to each Service.
type client struct {
	// name stands for the client in the story.
	name string
	// checks means that the client checks its cache entries, as Linux does: three unicast requests,
	// then three broadcasts.
	checks bool
	// cache has an entry for each address, by service.index. Replies and gratuitous frames change
	// it.
	cache [maxAddresses]entry
}

type entry struct {
	// mac is where the client sends its packets. It is zero before the first answer, and after six
	// failures.
	mac lb.MAC
	// failures counts the unanswered requests.
	failures int
	// missedFrame means that the last gratuitous frame was lost. The next one is not: no protocol
	// could help if all were.
	missedFrame bool
}

func (w *world) addClients() {
	w.clients = []*client{{name: "the Linux host", checks: true}, {name: "the router"}}
	for _, c := range w.clients {
		for _, s := range w.services {
			w.resolve(c, s)
		}
	}
}

// resolve sends the next request of a client, and schedules the one after it.
func (w *world) resolve(c *client, s *service) {
	e := &c.cache[s.index]
	answered := false
	if e.mac != (lb.MAC{}) && e.failures < 3 {
		answered = w.askOne(s, e.mac)
	} else if answers := w.askAll(s); len(answers) > 0 {
		answered = true
		w.learn(c, s, answers[w.random.IntN(len(answers))], "a reply")
	}
	pause := time.Second
	e.failures++
	if answered {
		e.failures = 0
		pause = w.between(3*time.Second, 12*time.Second)
	} else if e.failures == 6 {
		e.mac = lb.MAC{}
		w.measureDarkness()
	}
	if c.checks || !answered {
		w.after(pause, func() { w.resolve(c, s) })
	}
}

func (w *world) hearGratuitous(c *client, s *service, mac lb.MAC, from *node) {
	e := &c.cache[s.index]
	if e.missedFrame {
		e.missedFrame = false
	} else {
		e.missedFrame = w.drawLoss()
	}
	if !e.missedFrame && e.mac != (lb.MAC{}) && e.mac != mac {
		w.learn(c, s, mac, "a gratuitous ARP of "+string(from.name))
	}
}

func (w *world) learn(c *client, s *service, mac lb.MAC, how string) {
	e := &c.cache[s.index]
	if e.mac == mac {
		return
	}
	w.tell("%s uses %s for %s, after %s", c.name, w.nodes[mac[5]].name, s.address, how)
	if w.alone && !w.oldSpeakerRuns() && s.local && s.pods[mac[5]].pending {
		w.violate(1, "%s is moved to %s, whose kube-proxy does not forward to the new pod yet", c.name, w.nodes[mac[5]].name)
	}
	if e.mac != (lb.MAC{}) {
		w.recordBreak(c, s, w.nodeWith(e.mac), w.nodes[mac[5]])
	}
	e.mac = mac
	e.failures = 0
	w.measureDarkness()
}
