package stream

import (
	"net"
	"testing"

	"golang.org/x/net/nettest"
)

func TestQuietConnIsAConn(t *testing.T) {
	nettest.TestConn(t, func() (_, _ net.Conn, stop func(), err error) {
		listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
		if err != nil {
			return nil, nil, nil, err
		}
		defer listener.Close()
		near, err := net.DialTCP("tcp", nil, listener.Addr().(*net.TCPAddr))
		if err != nil {
			return nil, nil, nil, err
		}
		far, err := listener.AcceptTCP()
		return quietConn{near}, quietConn{far}, func() { near.Close(); far.Close() }, err
	})
}
