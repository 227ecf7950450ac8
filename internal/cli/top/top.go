// Package top shows a cluster live in a terminal. It only reads.
//
// A feed asks the daemon, a model holds its answers and what the keys have chosen, each
// view makes a list of that, and the terminal draws the frame around it.
package top

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/client"
)

// escapeTime is how long the rest of a key's sequence may take. After that, Escape itself was pressed.
const escapeTime = 80 * time.Millisecond

// Run shows the cluster until the user or a signal ends it, and then restores the terminal.
func Run(ctx context.Context, client *client.Client, in, out *os.File, filter string) error {
	status, err := client.Status(ctx)
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGABRT)
	defer stop()
	s := &session{
		terminal: newTerminal(in, out), model: &model{present: present{status: status, heard: time.Now()}}, feed: newFeed(client),
		typed: make(chan string), signals: make(chan os.Signal, 4), failed: make(chan error),
	}
	s.model.filter = filter
	signal.Notify(s.signals, syscall.SIGWINCH, syscall.SIGTSTP, syscall.SIGCONT)
	defer signal.Stop(s.signals)
	signal.Ignore(syscall.SIGTTIN) // It would stop a suspended job again before that could obey 'kill'.
	defer s.terminal.leave()
	if err := s.terminal.enter(); err != nil {
		return err
	}
	for _, work := range []func(context.Context){s.read, s.feed.followPresent, s.feed.followVerdict, s.feed.followReady, s.feed.followWhy, s.feed.followPast} {
		go func() {
			defer func() { // A panic here would end the program with the terminal still taken.
				if fault := recover(); fault != nil {
					send(ctx, s.failed, fmt.Errorf("%v\n%s", fault, debug.Stack()))
				}
			}()
			work(ctx)
		}()
	}
	return s.loop(ctx)
}

// session joins the parts. Only its loop touches the model and the terminal.
type session struct {
	terminal *terminal
	model    *model
	feed     *feed
	typed    chan string // closed when the terminal is gone
	signals  chan os.Signal
	failed   chan error
}

func (s *session) read(ctx context.Context) {
	defer close(s.typed)
	for buffer := make([]byte, 1024); ; {
		n, err := s.terminal.in.Read(buffer)
		if err != nil && s.terminal.background() && rest(ctx, presentPause, nil) {
			continue
		}
		if err != nil || !send(ctx, s.typed, string(buffer[:n])) {
			return
		}
	}
}

func (s *session) loop(ctx context.Context) (err error) {
	m, begun := s.model, ""
	var overdue <-chan time.Time
	for err == nil && !m.done {
		m.now = time.Now()
		m.columns, m.rows = s.terminal.size()
		if err := s.terminal.draw(m.frame()); err != nil {
			return fmt.Errorf("write to the terminal: %w", err)
		}
		s.feed.serve(m)
		select {
		case <-ctx.Done():
			return nil
		case err = <-s.failed:
		case <-time.After(time.Second):
		case update := <-s.feed.updates:
			update(m)
		case received := <-s.signals:
			err = s.obey(received)
		case text, open := <-s.typed:
			var keys []key
			keys, begun = decode(begun + text)
			if m.done, overdue = !open, nil; begun != "" {
				overdue = time.After(escapeTime)
			}
			err = s.press(keys)
		case <-overdue:
			if key(begun) == keyEscape {
				m.press(keyEscape)
			}
			begun = ""
		}
	}
	return err
}

func (s *session) press(keys []key) error {
	for _, k := range keys {
		switch k {
		case keySuspend:
			return s.suspend(0)
		case keyRedraw:
			s.terminal.shown = nil
		default:
			s.model.press(k)
		}
	}
	return nil
}

func (s *session) obey(received os.Signal) error {
	switch received {
	case syscall.SIGWINCH:
		s.terminal.shown = nil
		return nil
	case syscall.SIGTSTP:
		return s.suspend(os.Getpid())
	}
	return s.terminal.enter()
}

// suspend stops this process, or with pid 0 its whole job, as a terminal would.
func (s *session) suspend(pid int) error {
	if !underJobControl() {
		return nil
	}
	s.terminal.leave()
	if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
		return err
	}
	for <-s.signals != syscall.SIGCONT {
	}
	return nil
}

// underJobControl tells whether a shell could continue this process. Under 'ssh -t HOST ha top' none can.
func underJobControl() bool {
	session, err := unix.Getsid(0)
	return err == nil && session != syscall.Getpgrp()
}

func send[T any](ctx context.Context, to chan<- T, value T) bool {
	select {
	case to <- value:
		return true
	case <-ctx.Done():
		return false
	}
}
