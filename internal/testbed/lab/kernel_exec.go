package lab

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
	"golang.org/x/term"
)

// Descriptors cannot be passed to another kernel. So for each command the chassis runs
// a stand-in, which carries streams, signals and exit code over the service line as
// ssh would.

// frame is one message between a stand-in and the kernel's process 1.
type frame struct {
	Command *commandRequest `json:"command,omitempty"` // the first frame
	Size    *unix.Winsize   `json:"size,omitempty"`    // of the terminal
	Signal  syscall.Signal  `json:"signal,omitempty"`
	Stream  int             `json:"stream,omitempty"` // the descriptor that Data belongs to
	Data    []byte          `json:"data,omitempty"`
	EOF     bool            `json:"eof,omitempty"` // of standard input
	// Taken asks for the next piece of input. With one piece under way at most, a
	// command that does not read holds up no signal.
	Taken  bool           `json:"taken,omitempty"`
	Result *commandResult `json:"result,omitempty"` // the last frame
}

// send writes a frame in one piece. When the line breaks its reader sees that.
func (f frame) send(conn net.Conn) { _ = writeLine(conn, f) }

// streamWriter sends what is written to it as frames of one stream.
type streamWriter struct {
	conn   net.Conn
	stream int
	taken  <-chan struct{} // if not nil, it is awaited after each frame
}

func (w streamWriter) Write(data []byte) (int, error) {
	frame{Stream: w.stream, Data: data}.send(w.conn)
	if w.taken != nil {
		<-w.taken
	}
	return len(data), nil
}

// standIn is the command of the chassis that runs r under the kernel.
func standIn(r commandRequest) commandRequest {
	text, _ := json.Marshal(r) // Strings always have an encoding.
	return commandRequest{Path: "/usr/sbin/ha", Args: []string{faceStandIn, string(text)}, Dir: "/", TTY: r.TTY}
}

func standInMain(args []string) int {
	var r commandRequest
	if len(args) != 2 || json.Unmarshal([]byte(args[1]), &r) != nil {
		fmt.Fprintln(os.Stderr, faceStandIn+" is started by 'ha lab exec'")
		return 2
	}
	code, err := runRemote(r)
	if err != nil {
		host, _ := os.Hostname()
		fmt.Fprintf(os.Stderr, "ha: %s: %v\n", host, err)
		return 1
	}
	return code
}

// runRemote runs a command under the kernel, as soon as that has booted.
func runRemote(r commandRequest) (code int, err error) {
	signals := make(chan os.Signal, 8)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT)
	for unix.Access(chassisBooted, unix.F_OK) != nil {
		select {
		case <-signals:
			return 0, errors.New("interrupted while the host boots")
		case <-time.After(50 * time.Millisecond):
		}
	}
	conn, err := net.Dial("tcp", serviceCommands.String())
	if err != nil {
		return 0, err
	}
	size := func() *unix.Winsize {
		size, _ := unix.IoctlGetWinsize(0, unix.TIOCGWINSZ) // A wrong size only looks odd.
		return size
	}
	if r.TTY { // The terminal at the other end echoes and edits.
		old, err := term.MakeRaw(0)
		if err != nil {
			return 0, err
		}
		defer term.Restore(0, old)
		signal.Notify(signals, syscall.SIGWINCH)
	}
	frame{Command: &r, Size: size()}.send(conn)
	go func() {
		for s := range signals {
			frame{Signal: s.(syscall.Signal), Size: size()}.send(conn)
		}
	}()
	taken := make(chan struct{}, 1)
	go func() {
		_, _ = io.Copy(streamWriter{conn: conn, taken: taken}, os.Stdin) // An error ends the input, too.
		frame{EOF: true}.send(conn)
	}()
	for frames := json.NewDecoder(conn); err == nil; {
		var f frame
		switch err = frames.Decode(&f); {
		case f.Result != nil && f.Result.Error != "":
			err = errors.New(f.Result.Error)
		case f.Result != nil:
			return f.Result.Exit, nil
		case f.Taken:
			taken <- struct{}{}
		case f.Stream == 1:
			_, err = os.Stdout.Write(f.Data)
		case f.Stream == 2:
			_, err = os.Stderr.Write(f.Data)
		}
	}
	return 0, err
}

// serveRemote runs the command of one stand-in, and kills it if that goes away.
func (p *initProcess) serveRemote(conn net.Conn) {
	defer conn.Close()
	frames := json.NewDecoder(conn)
	var first frame
	if err := frames.Decode(&first); err != nil || first.Command == nil {
		return
	}
	var pid int
	var ended <-chan syscall.WaitStatus
	ours, theirs, err := openStreams(first)
	if err == nil {
		pid, ended, err = p.start(*first.Command, [3]uintptr{theirs[0].Fd(), theirs[1].Fd(), theirs[2].Fd()})
	}
	closeStreams(theirs)
	if err != nil {
		closeStreams(ours)
		frame{Result: &commandResult{Error: err.Error()}}.send(conn)
		_, _ = io.Copy(io.Discard, conn)
		return
	}
	defer ours[0].Close()
	gone := make(chan struct{})
	go func() {
		defer close(gone)
		passInput(conn, frames, ours[0], pid)
	}()
	outputs := ours[1:]
	if first.Command.TTY {
		outputs = outputs[:1]
	}
	var sent sync.WaitGroup
	for i, output := range outputs {
		sent.Go(func() { passOutput(streamWriter{conn: conn, stream: i + 1}, output) })
	}
	select {
	case <-gone:
		_ = syscall.Kill(-pid, syscall.SIGKILL) // It may just have ended.
	case status := <-ended:
		for _, output := range outputs {
			_ = output.SetReadDeadline(time.Now()) // It may be closed already.
		}
		sent.Wait()
		frame{Result: new(newCommandResult(status))}.send(conn)
		<-gone // To close a connection with unread input would discard the result.
	}
}

// openStreams makes the three standard descriptors of a command, and their other ends.
func openStreams(first frame) (ours, theirs [3]*os.File, err error) {
	if first.Command.TTY {
		master, slave, err := openTerminal()
		if err == nil {
			resizeTerminal(master, first.Size)
		}
		return [3]*os.File{master, master, master}, [3]*os.File{slave, slave, slave}, err
	}
	theirs[0], ours[0], err = os.Pipe()
	for i := 1; i < 3 && err == nil; i++ {
		ours[i], theirs[i], err = os.Pipe()
	}
	return ours, theirs, err
}

func closeStreams(files [3]*os.File) {
	for _, file := range files {
		file.Close()
	}
}

func resizeTerminal(master *os.File, size *unix.Winsize) {
	_ = unix.IoctlSetWinsize(int(master.Fd()), unix.TIOCSWINSZ, size) // A wrong size only looks odd.
}

// passInput gives a command what its stand-in sends, until the line ends.
func passInput(conn net.Conn, frames *json.Decoder, input *os.File, pid int) {
	for {
		var f frame
		switch err := frames.Decode(&f); {
		case err != nil:
			return
		case f.Signal == syscall.SIGWINCH:
			resizeTerminal(input, f.Size)
		case f.Signal != 0:
			_ = syscall.Kill(-pid, f.Signal) // It may just have ended.
		case f.EOF:
			input.Close()
		default:
			go func() {
				if _, err := input.Write(f.Data); err == nil {
					frame{Taken: true}.send(conn)
				}
			}()
		}
	}
}

// passOutput copies what a command writes. A deadline on output says that the command
// has ended: what is in the pipe then is still copied, and what the command has left
// running may write on, unread.
func passOutput(to io.Writer, output *os.File) {
	if _, err := io.Copy(to, output); !errors.Is(err, os.ErrDeadlineExceeded) {
		output.Close()
		return
	}
	_ = output.SetReadDeadline(time.Time{})
	if left, err := unix.IoctlGetUint32(int(output.Fd()), unix.TIOCINQ); err == nil {
		_, _ = io.CopyN(to, output, int64(left))
	}
	go func() {
		defer output.Close()
		_, _ = io.Copy(io.Discard, output)
	}()
}

// forward passes each connection on to another address, until the server there ends it.
func forward(l net.Listener, network, address string) {
	for {
		client, err := l.Accept()
		if err != nil {
			return
		}
		go func() {
			defer client.Close()
			server, err := net.Dial(network, address)
			if err != nil {
				return
			}
			defer server.Close()
			go io.Copy(server, client)
			_, _ = io.Copy(client, server) // The client notices an answer that is cut short.
		}()
	}
}
