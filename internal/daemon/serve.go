package daemon

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/http"
	"os"
	"sync"
	"time"

	"linuxha/internal/api"
	"linuxha/internal/host/cadence"
)

// stopServing is how long answers under way get when the daemon ends.
const stopServing = time.Second

// socketPause is how often it is looked whether the socket is still there.
const socketPause = time.Second

// serveAPI serves the API on the unix socket and on the port, and returns what ends it.
func (d *Daemon) serveAPI() (func() error, error) {
	socket, err := d.listenAPI()
	if err != nil {
		return nil, fmt.Errorf("serve the API: %w", err)
	}
	d.publishAuthority()
	web := d.listener.Web((&https{d: d}).config)
	server := api.NewServer(d, d.log, web.Known)
	var serving sync.WaitGroup
	serve := func(socket net.Listener) {
		serving.Go(func() {
			if err := server.Serve(socket); !errors.Is(err, http.ErrServerClosed) && !errors.Is(err, net.ErrClosed) {
				d.log.Error("the API server has stopped", "error", err)
			}
		})
	}
	serve(socket)
	serve(web)
	ended := make(chan struct{})
	serving.Go(func() { d.keepSocket(socket, serve, ended) })
	return func() error {
		close(ended)
		ctx, cancel := context.WithTimeout(context.Background(), stopServing)
		defer cancel()
		err := server.Shutdown(ctx)
		if errors.Is(err, context.DeadlineExceeded) { // somebody follows events
			err = server.Close()
		}
		serving.Wait()
		os.Remove(d.root.Socket())
		return err
	}, nil
}

// listenAPI makes the socket.
func (d *Daemon) listenAPI() (net.Listener, error) {
	path := d.root.Socket()
	if err := d.linkTools(); err != nil {
		return nil, err
	}
	// The state's lock says that no other daemon is there: this is a leftover.
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	socket, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		return nil, err
	}
	socket.SetUnlinkOnClose(false)                // another one may have its name by then
	if err := os.Chmod(path, 0o666); err != nil { // the server asks the kernel who has connected
		return nil, errors.Join(err, socket.Close())
	}
	return api.Local(socket), nil
}

// keepSocket makes the socket anew when it has vanished: people empty /run/ha.
func (d *Daemon) keepSocket(socket net.Listener, serve func(net.Listener), ended <-chan struct{}) {
	for failed := false; ; {
		select {
		case <-ended:
			return
		case <-cadence.Next(socketPause):
		}
		if exists(d.root.Socket()) {
			continue
		}
		next, err := d.listenAPI()
		if err != nil {
			if !failed {
				d.log.Error("the API's socket was deleted and cannot be recreated", "error", err)
			}
			failed = true
			continue
		}
		d.log.Warn("the API's socket was deleted and has been recreated", "path", d.root.Socket())
		serve(next)
		socket.Close()
		socket, failed = next, false
	}
}
