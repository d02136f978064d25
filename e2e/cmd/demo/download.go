package main

import (
	"context"
	"fmt"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/lab"
)

const (
	cableOutTime = 2 * time.Second
	// afterCable gives a reset the time to arrive.
	afterCable     = 2 * time.Second
	passedSegments = "metallb_second_chance_passed_segments_total"
)

// pullCable shows a download that survives a move of its address. It comes after the power cuts,
// because the false alarm slows down takeovers for a minute.
func (d *demo) pullCable(ctx context.Context) error {
	d.step("Pull a cable for %s during a download", cableOutTime)
	address := d.addresses[0]
	if err := herald.AwaitRing(ctx, d.lab, d.lab.NodeNames()...); err != nil {
		return err
	}
	// A node that has just booted may be about to take its address back.
	if _, err := herald.AwaitOwner(ctx, d.lab, address, herald.Only(d.owner)); err != nil {
		return err
	}
	if _, err := d.lab.Exec(ctx, lab.Client, "ip", "neighbour", "flush", "to", address.String()); err != nil {
		return err
	}
	before, err := d.countPassed(ctx)
	if err != nil {
		return err
	}
	d.command("lab exec client curl %s/clock &", url(address))
	download, err := patient.Open(ctx, patient.Options{
		Dial: d.lab.DialFrom(lab.Client), Addresses: patient.Port80(address),
		Kinds: []patient.Kind{patient.ReceiveOnly}, Count: 1,
	})
	if err != nil {
		return err
	}
	defer download.Close()
	d.printf("the download gets a line every 250 ms; only %s knows its connection", d.owner)

	began := time.Now()
	if err := d.unplugOwner(ctx); err != nil {
		return err
	}
	time.Sleep(afterCable)
	if err := awaitNoneHangs(ctx, download, time.Now()); err != nil {
		return err
	}
	seen := download.Connections()
	if err := seen[0].Err; err != nil {
		return fmt.Errorf("the download has not survived: %w", err)
	}
	after, err := d.countPassed(ctx)
	if err != nil {
		return err
	}
	d.printf("nodes pass on TCP segments of connections that they do not know: %.0f here", after-before)
	d.result("the download paused for %s, and goes on over the same connection", seconds(seen.LongestDelay(began)))
	return nil
}

// unplugOwner returns when the cable is in again.
func (d *demo) unplugOwner(ctx context.Context) error {
	d.command("lab cable %s out", d.owner)
	if err := d.lab.CableOut(ctx, d.owner); err != nil {
		return err
	}
	back := time.After(cableOutTime)
	successor, err := herald.AwaitOwner(ctx, d.lab, d.addresses[0], herald.OtherThan(d.owner))
	if err != nil {
		return err
	}
	d.printf("%s has moved to %s", d.addresses[0], successor)
	<-back
	d.command("lab cable %s in", d.owner)
	return d.lab.CableIn(ctx, d.owner)
}

// countPassed adds up the metric of all speakers.
func (d *demo) countPassed(ctx context.Context) (float64, error) {
	sum := 0.0
	for _, node := range d.lab.NodeNames() {
		passed, err := herald.SpeakerMetric(ctx, d.lab, node, passedSegments)
		if err != nil {
			return 0, err
		}
		sum += passed
	}
	return sum, nil
}
