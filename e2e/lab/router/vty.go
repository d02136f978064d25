package router

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"net"
)

// vty is a connection to the socket of an FRR daemon. Frequent commands use it, because starting
// vtysh takes longer than running a command. In vtysh's protocol, a command ends with a zero byte,
// and its output ends with three zero bytes and a status.
type vty struct {
	conn   net.Conn
	reader *bufio.Reader
}

func (f *FRR) dial(ctx context.Context, program string) (*vty, error) {
	var d net.Dialer
	conn, err := d.DialContext(ctx, "unix", f.dir(program+".vty"))
	if err != nil {
		return nil, fmt.Errorf("connect to %s on %s: %w", program, f.host, err)
	}
	if deadline, limited := ctx.Deadline(); limited {
		err = conn.SetDeadline(deadline)
	}
	v := &vty{conn, bufio.NewReader(conn)}
	if err == nil {
		_, err = v.run("enable")
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return v, nil
}

func (v *vty) run(command string) ([]byte, error) {
	if _, err := v.conn.Write(append([]byte(command), 0)); err != nil {
		return nil, err
	}
	var output []byte
	for !bytes.HasSuffix(output, []byte{0, 0, 0}) {
		b, err := v.reader.ReadByte()
		if err != nil {
			return nil, err
		}
		output = append(output, b)
	}
	status, err := v.reader.ReadByte()
	if err == nil && status != 0 {
		err = fmt.Errorf("run %q in FRR: status %d: %s", command, status, output)
	}
	return output[:len(output)-3], err
}
