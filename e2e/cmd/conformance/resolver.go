package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/lab"
)

// startResolver stands in for the DNS of a cluster. It listens on the router, which is the name
// server of all pods.
func startResolver(ctx context.Context, l *lab.Lab) (io.Closer, error) {
	var socket *net.UDPConn
	err := l.Inside(lab.Router, func() (err error) {
		socket, err = net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(lab.AddressesOf(lab.Router).V4, 53)))
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("start the resolver: %w", err)
	}
	go func() {
		query := make([]byte, 1500)
		for {
			n, client, err := socket.ReadFrom(query)
			if err != nil {
				return
			}
			if reply, err := answer(ctx, l, query[:n]); err == nil {
				_, _ = socket.WriteTo(reply, client) // after any error, the client asks again
			}
		}
	}()
	return socket, nil
}

func answer(ctx context.Context, l *lab.Lab, query []byte) ([]byte, error) {
	var message dnsmessage.Message
	if err := message.Unpack(query); err != nil {
		return nil, err
	}
	message.Response, message.Authoritative = true, true
	for _, question := range message.Questions {
		if question.Type != dnsmessage.TypeA {
			continue
		}
		address, err := clusterIP(ctx, l, strings.TrimSuffix(question.Name.String(), "."))
		if err != nil {
			return nil, err
		}
		header := dnsmessage.ResourceHeader{Name: question.Name, Class: question.Class}
		message.Answers = append(message.Answers, dnsmessage.Resource{Header: header, Body: &dnsmessage.AResource{A: address.As4()}})
	}
	return message.Pack()
}

// clusterIP returns the address of the newest Service with a name. A query does not tell the
// namespace, because pods have no search domains.
func clusterIP(ctx context.Context, l *lab.Lab, name string) (netip.Addr, error) {
	services, err := l.Client().CoreV1().Services("").List(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + name})
	if err != nil {
		return netip.Addr{}, err
	}
	if len(services.Items) == 0 {
		return netip.Addr{}, fmt.Errorf("no Service has the name %s", name)
	}
	newest := slices.MaxFunc(services.Items, func(a, b corev1.Service) int { return a.CreationTimestamp.Compare(b.CreationTimestamp.Time) })
	return netip.ParseAddr(newest.Spec.ClusterIP)
}
