package main

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/lab"
)

// patientClients wait where the other clients of the demo give up.
type patientClients struct {
	open  *patient.Clients
	fresh patient.New
}

func (d *demo) startPatientClients(ctx context.Context, from lab.Host, addresses []netip.Addr) (patientClients, error) {
	const perAddress = 15
	d.printf("it also keeps %d busy connections open, without a timeout, and opens some that may take %s",
		perAddress*len(addresses), patient.NewTimeout)
	dial := d.lab.DialFrom(from)
	ports := patient.Port80(addresses...)
	open, err := patient.Open(ctx, patient.Options{
		Dial: dial, Addresses: ports, Kinds: []patient.Kind{patient.Busy}, Count: perAddress,
	})
	if err != nil {
		return patientClients{}, err
	}
	return patientClients{open, patient.StartNewToAll(dial, ports, 50*time.Millisecond)}, nil
}

func (p patientClients) stop() {
	p.fresh.Stop()
	p.open.Close()
}

// awaitNoneHangs waits until each open connection has ended or worked since the given time.
func awaitNoneHangs(ctx context.Context, open *patient.Clients, since time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return herald.Await(ctx, "the open connections to end or work", func(context.Context) error {
		if hanging := open.Connections().Hanging(since); len(hanging) > 0 {
			return fmt.Errorf("these hang: %s", hanging)
		}
		return nil
	})
}

// showPatientClients prints and returns what the clients have seen since a power cut.
func (d *demo) showPatientClients(p patientClients, cut time.Time) outcome {
	all := p.open.Connections()
	tally := p.fresh.Since(cut)
	seen := outcome{
		failed:   share{len(tally.Failures), tally.Tried},
		hanging:  share{len(all.Hanging(cut)), len(all)},
		lastWait: slices.Max(all.Waits(cut)),
	}
	ended := len(all.Ended())
	d.result("new connections: %s failed", seen.failed)
	d.result("open connections: %d ended and %d work; none hangs after %s",
		ended, len(all)-ended, seconds(seen.lastWait))
	return seen
}
