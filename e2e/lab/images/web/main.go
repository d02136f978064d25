// Web is the web server that tests and the demo run behind Services.
//
//	GET /          a sentence with the names of pod and node
//	GET /hostname  name of the pod
//	GET /node      name of the node
//	GET /client    source address of the request
//	GET /large     16 KiB, which need several packets
//	GET /clock     the time in RFC 3339, on a new line every 250 ms, without an end
//	GET /way       name of the node, source address, and the header X-Forwarded-For
//	GET /download  the same on a new line every 250 ms, without an end
//	GET /socket    a WebSocket that answers each line with the same
//
// The environment variables POD_NAME, NODE_NAME and PORT (default 8080) configure the server. The
// server also answers UDP datagrams on PORT with the name of the pod. It serves HTTP on port 80
// too, so that it can replace nginx in the documentation's examples.
package main

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"golang.org/x/net/websocket"
)

func main() {
	hostname, _ := os.Hostname()
	pod := cmp.Or(os.Getenv("POD_NAME"), hostname)
	node := os.Getenv("NODE_NAME")
	address := ":" + cmp.Or(os.Getenv("PORT"), "8080")

	go exitOnSignal()
	go func() { log.Fatal(answerDatagrams(address, pod)) }()
	go func() { log.Print(http.ListenAndServe(":80", handler(pod, node))) }()
	log.Fatal(http.ListenAndServe(address, handler(pod, node)))
}

// exitOnSignal is required because the kernel ignores unhandled signals to the first process of a
// container.
func exitOnSignal() {
	end := make(chan os.Signal, 1)
	signal.Notify(end, syscall.SIGTERM, syscall.SIGINT)
	<-end
	os.Exit(0)
}

func handler(pod, node string) http.Handler {
	mux := http.NewServeMux()
	handle := func(path string, answer func(*http.Request) string) {
		mux.HandleFunc(path, func(w http.ResponseWriter, r *http.Request) { fmt.Fprintln(w, answer(r)) })
	}
	handle("/", func(*http.Request) string { return fmt.Sprintf("hello from pod %s on %s", pod, node) })
	handle("/hostname", func(*http.Request) string { return pod })
	handle("/node", func(*http.Request) string { return node })
	handle("/client", func(r *http.Request) string { return r.RemoteAddr })
	handle("/large", func(*http.Request) string { return strings.Repeat("x", 16<<10) })
	mux.Handle("/clock", stream(func(*http.Request) string { return time.Now().Format(time.RFC3339Nano) }))

	way := func(r *http.Request) string {
		return node + " " + r.RemoteAddr + " " + r.Header.Get("X-Forwarded-For")
	}
	handle("/way", way)
	mux.Handle("/download", stream(way))
	mux.Handle("/socket", websocket.Handler(func(conn *websocket.Conn) {
		for lines := bufio.NewScanner(conn); lines.Scan(); {
			fmt.Fprintln(conn, way(conn.Request()))
		}
	}))
	return mux
}

// stream serves clients that only receive.
func stream(line func(*http.Request) string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		for {
			fmt.Fprintln(w, line(r))
			if err := http.NewResponseController(w).Flush(); err != nil {
				return
			}
			time.Sleep(250 * time.Millisecond)
		}
	}
}

func answerDatagrams(address, pod string) error {
	conn, err := net.ListenPacket("udp", address)
	if err != nil {
		return err
	}
	buffer := make([]byte, 1500)
	for {
		_, from, err := conn.ReadFrom(buffer)
		if errors.Is(err, net.ErrClosed) {
			return err
		}
		if err != nil {
			continue
		}
		if _, err := conn.WriteTo([]byte(pod+"\n"), from); err != nil {
			log.Printf("answer %s: %v", from, err)
		}
	}
}
