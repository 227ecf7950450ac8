package lab

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"time"
)

const faceDial = "ha-lab-dial"

// Dial connects to a TCP address as the lab's client would. A process on that host carries the
// bytes, since a user without root cannot enter its network.
func (l *Lab) Dial(ctx context.Context, address string) (net.Conn, error) {
	pair, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	near, far := os.NewFile(uintptr(pair[0]), address), os.NewFile(uintptr(pair[1]), address)
	defer near.Close()
	go func() { // it ends with the connection, and its failure ends that
		defer far.Close()
		_ = l.Run(context.WithoutCancel(ctx), Command{Host: Client, Path: "/usr/sbin/ha", Args: []string{faceDial, address}, Stdin: far, Stdout: far})
	}()
	conn, err := net.FileConn(near)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	if _, err := conn.Read(make([]byte, 1)); err != nil {
		conn.Close()
		return nil, fmt.Errorf("the client of lab %s does not reach %s", l.Spec.Name, address)
	}
	return conn, nil
}

// dialMain writes one byte when it is connected, and then copies both ways.
func dialMain(args []string) int {
	conn, err := net.DialTimeout("tcp", args[len(args)-1], 3*time.Second)
	if err != nil {
		return 1
	}
	fmt.Println()
	go func() {
		io.Copy(conn, os.Stdin)
		conn.Close()
	}()
	io.Copy(os.Stdout, conn)
	return 0
}
