// Package server is the small service that labs protect. It answers every HTTP request with
// the name of its host.
//
// Its start is part of every outage that is measured, so it does not wait for the rest of
// the binary to be initialised: it takes over the process in its own init function. Go runs
// that early only as long as this package does without os and unicode, and so without strings.
package server

import (
	"slices"
	"strconv"
	"syscall"
	"unsafe"
)

// Name is that of a link to the binary which starts the server. Its argument is a TCP port.
const Name = "ha-lab-server"

func init() {
	var name [16]byte
	syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_GET_NAME, uintptr(unsafe.Pointer(&name)), 0)
	if string(name[:len(Name)+1]) != Name+"\x00" {
		return
	}
	args := readFile("/proc/self/cmdline")
	args = args[:len(args)-1] // each one ends with a zero
	port, err := strconv.ParseUint(string(args[slices.Index(args, 0)+1:]), 10, 16)
	if err != nil {
		exit(2, "usage: "+Name+" PORT")
	}
	host := string(readFile("/proc/sys/kernel/hostname"))
	response := []byte("HTTP/1.0 200 OK\r\nContent-Type: text/plain\r\nContent-Length: " + strconv.Itoa(len(host)) + "\r\n\r\n" + host)
	listener := listen(int(port))
	for {
		conn, _, err := syscall.Accept(listener)
		if err == syscall.EINTR || err == syscall.ECONNABORTED {
			continue
		}
		check("accept", err)
		go answer(conn, response)
	}
}

// listen serves IPv4 and, where the kernel has it, IPv6.
func listen(port int) int {
	var address syscall.Sockaddr = &syscall.SockaddrInet6{Port: port}
	fd, err := syscall.Socket(syscall.AF_INET6, syscall.SOCK_STREAM, 0)
	if err != nil {
		address = &syscall.SockaddrInet4{Port: port}
		fd, err = syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	}
	doing := "listen on port " + strconv.Itoa(port)
	check(doing, err)
	check(doing, syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1))
	check(doing, syscall.Bind(fd, address))
	check(doing, syscall.Listen(fd, syscall.SOMAXCONN))
	return fd
}

// answer responds at the empty line that ends the head of a request. It drops a client that
// is silent for 10 s.
func answer(conn int, response []byte) {
	defer syscall.Close(conn)
	syscall.SetsockoptTimeval(conn, syscall.SOL_SOCKET, syscall.SO_RCVTIMEO, &syscall.Timeval{Sec: 10})
	var chunk [512]byte
	for lineEmpty := false; ; {
		n, err := syscall.Read(conn, chunk[:])
		if err == syscall.EINTR {
			continue
		}
		if n <= 0 {
			return
		}
		for _, c := range chunk[:n] {
			if c == '\n' && lineEmpty {
				syscall.Write(conn, response)
				return
			}
			lineEmpty = c == '\n' || c == '\r' && lineEmpty
		}
	}
}

// readFile returns a short file of the kernel.
func readFile(path string) []byte {
	fd, err := syscall.Open(path, syscall.O_RDONLY, 0)
	check("open "+path, err)
	defer syscall.Close(fd)
	var text [4096]byte
	n, err := syscall.Read(fd, text[:])
	check("read "+path, err)
	return text[:n]
}

func check(doing string, err error) {
	if err != nil {
		exit(1, Name+": "+doing+": "+err.Error())
	}
}

func exit(code int, message string) {
	syscall.Write(syscall.Stderr, []byte(message+"\n"))
	syscall.Exit(code)
}
