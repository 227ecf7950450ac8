package lab

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"strings"
	"time"
)

// serverMain is the service that labs protect. It answers every HTTP request with the name of its host.
func serverMain(args []string) int {
	if len(args) != 2 {
		fmt.Fprintln(os.Stderr, "usage:", ServerProgram, "PORT")
		return 2
	}
	fmt.Fprintf(os.Stderr, "%s: %v\n", ServerProgram, serveHostName(args[1]))
	return 1
}

func serveHostName(port string) error {
	host, err := os.Hostname()
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", ":"+port)
	if err != nil {
		return err
	}
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		go answerRequest(conn, host+"\n")
	}
}

// answerRequest answers at the empty line that ends a request's header.
func answerRequest(conn net.Conn, body string) {
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(10 * time.Second))
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		if strings.TrimSpace(lines.Text()) == "" {
			fmt.Fprintf(conn, "HTTP/1.0 200 OK\r\nContent-Type: text/plain\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
			return
		}
	}
}
