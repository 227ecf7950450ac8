package process

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
	"linuxha/internal/host/spawn"
)

// config is what the parameters of ha:process say.
type config struct {
	args        []string
	directory   string
	environment []string
	account     spawn.Account
	stopSignal  syscall.Signal
	stopTimeout time.Duration
	log         string // "": bounded, in the run directory

	readyTCP     string // address:port
	readyCommand []string
	readyNotify  bool
}

// parseConfig returns the valid settings of a stop even with an error.
func parseConfig(params []cluster.NVPair) (config, error) {
	c := config{directory: "/", stopSignal: syscall.SIGTERM, stopTimeout: 10 * time.Second}
	values := make(map[string]string, len(params))
	for _, p := range params {
		values[p.Name] = p.Value
	}
	err := cmp.Or(
		parseInto(&c.stopSignal, values, "stop_signal", signalNamed),
		parseInto(&c.stopTimeout, values, "stop_timeout", settings.ParseSeconds),
		c.parseCommon(values), c.parseProcess(values))
	return c, err
}

// parseInto replaces a default with a parameter that is given and valid.
func parseInto[T any](into *T, values map[string]string, name string, parse func(string) (T, error)) error {
	if text, ok := values[name]; ok {
		value, err := parse(text)
		if err != nil {
			return plugin.BadParam(name, "%w", err)
		}
		*into = value
	}
	return nil
}

func (c *config) parseCommon(values map[string]string) (err error) {
	if text, ok := values["environment"]; ok {
		if c.environment, err = settings.Words(text); err != nil {
			return plugin.BadParam("environment", "%w", err)
		}
		for _, pair := range c.environment {
			if name, _, ok := strings.Cut(pair, "="); !ok || name == "" {
				return plugin.BadParam("environment", "%q is not of the form NAME=value", pair)
			}
		}
	}
	if c.log = values["log"]; c.log != "" && !filepath.IsAbs(c.log) {
		return plugin.BadParam("log", "%q is not an absolute path", c.log)
	}
	if c.account, err = spawn.LookUpAccount(values["user"], values["group"]); errors.Is(err, spawn.ErrGroup) {
		return plugin.BadParam("group", "%w", err)
	} else if err != nil {
		return plugin.BadParam("user", "%w", err)
	}
	return nil
}

func (c *config) parseProcess(values map[string]string) (err error) {
	shell := false
	if text, ok := values["shell"]; ok {
		if shell, ok = settings.AgentBool(text); !ok {
			return plugin.BadParam("shell", "%q is neither true nor false", text)
		}
	}
	if shell {
		c.args = []string{"/bin/sh", "-c", values["command"]}
	} else if c.args, err = settings.Words(values["command"]); err != nil {
		return plugin.BadParam("command", "%w", err)
	}
	if strings.TrimSpace(values["command"]) == "" || len(c.args) == 0 {
		return plugin.MissingParam("command")
	}
	if text, ok := values["directory"]; ok {
		if c.directory = text; !filepath.IsAbs(text) {
			return plugin.BadParam("directory", "%q is not an absolute path", text)
		}
	}
	if text, ok := values["ready_tcp"]; ok {
		if c.readyTCP, err = tcpAddress(text); err != nil {
			return plugin.BadParam("ready_tcp", "%w", err)
		}
	}
	if text, ok := values["ready_command"]; ok {
		if c.readyCommand, err = settings.Words(text); err != nil {
			return plugin.BadParam("ready_command", "%w", err)
		}
		if len(c.readyCommand) == 0 {
			return plugin.BadParam("ready_command", "it is empty")
		}
	}
	if text, ok := values["ready_notify"]; ok {
		if c.readyNotify, ok = settings.AgentBool(text); !ok {
			return plugin.BadParam("ready_notify", "%q is neither true nor false", text)
		}
	}
	return nil
}

// tcpAddress completes a bare port.
func tcpAddress(text string) (string, error) {
	if !strings.Contains(text, ":") {
		text = "127.0.0.1:" + text
	}
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		return "", fmt.Errorf("%q is neither a port nor address:port", text)
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return "", fmt.Errorf("%q is not a port from 1 to 65535", port)
	}
	if host == "" {
		host = "127.0.0.1"
	}
	return net.JoinHostPort(host, port), nil
}

// The real-time signals, as glibc and podman number them.
const rtMin, rtMax = 34, 64

func signalNamed(text string) (syscall.Signal, error) {
	if n, err := strconv.Atoi(text); err == nil && n > 0 && n <= rtMax {
		return syscall.Signal(n), nil
	}
	name := strings.TrimPrefix(strings.ToUpper(text), "SIG")
	if s := unix.SignalNum("SIG" + name); s != 0 {
		return s, nil
	}
	for prefix, base := range map[string]int{"RTMIN": rtMin, "RTMAX": rtMax} {
		offset, found := strings.CutPrefix(name, prefix)
		if n, err := strconv.Atoi(cmp.Or(offset, "0")); found && err == nil && rtMin <= base+n && base+n <= rtMax {
			return syscall.Signal(base + n), nil
		}
	}
	return 0, fmt.Errorf("%q is not a signal", text)
}
