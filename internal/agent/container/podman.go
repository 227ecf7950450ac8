package container

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"linuxha/internal/agent/images"
	"linuxha/internal/cluster"
	"linuxha/internal/host/spawn"
)

// localTime bounds the commands that use no network.
const localTime = 20 * time.Second

// podman runs podman's short commands.
type podman struct{ program string }

// usable returns why this host cannot run containers.
func (p podman) usable() error {
	for _, program := range []string{p.program, "crun"} {
		if _, err := exec.LookPath(program); err != nil {
			return fmt.Errorf("%s is not installed", program)
		}
	}
	if spawn.GroupParent() == "" {
		return errors.New("the daemon cannot create cgroups, so a stop could miss the container: it needs cgroup version 2, and Delegate=yes in ha.service")
	}
	return nil
}

// output runs a command. Its error is podman's own message.
func (p podman) output(ctx context.Context, l images.Login, args ...string) ([]byte, error) {
	cmd := spawn.Command(ctx, p.program, args...)
	// podman would take these for a request to talk to systemd, or to another host.
	cmd.Env = slices.DeleteFunc(os.Environ(), func(pair string) bool {
		return strings.HasPrefix(pair, "NOTIFY_SOCKET=") || strings.HasPrefix(pair, "CONTAINER_HOST=")
	})
	if os.Getenv("HOME") == "" { // as under systemd; auth files are below it
		cmd.Env = append(cmd.Env, "HOME=/root")
	}
	if l.User != "" {
		file, err := inMemory(l)
		if err != nil {
			return nil, fmt.Errorf("pass the password to podman: %w", err)
		}
		defer file.Close()
		cmd.ExtraFiles, l.File = []*os.File{file}, "/proc/self/fd/3"
	}
	if l.File != "" {
		cmd.Args = append(cmd.Args, "--authfile="+l.File)
	}
	var stderr bytes.Buffer
	cmd.Stderr, cmd.WaitDelay = &stderr, time.Second
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // so that it removes its temporary files
	out, err := cmd.Output()
	switch {
	case err == nil:
		return out, nil
	case ctx.Err() != nil:
		return nil, fmt.Errorf("podman %s did not finish in time", args[0])
	case stderr.Len() > 0:
		return nil, errors.New(condense(lastLine(stderr.String())))
	}
	return nil, fmt.Errorf("podman %s: %w", args[0], err)
}

// local runs a command that uses no network.
func (p podman) local(ctx context.Context, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, localTime)
	defer cancel()
	return p.output(ctx, images.Login{}, args...)
}

// inMemory returns an auth file that is on no disk and in no command line.
func inMemory(l images.Login) (*os.File, error) {
	fd, err := unix.MemfdCreate("auth.json", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, err
	}
	file := os.NewFile(uintptr(fd), "auth.json")
	entry := map[string]string{"auth": base64.StdEncoding.EncodeToString([]byte(l.User + ":" + l.Password))}
	if err := json.NewEncoder(file).Encode(map[string]any{"auths": map[string]any{l.Registry: entry}}); err != nil {
		file.Close()
		return nil, err
	}
	return file, nil
}

func lastLine(text string) string {
	text = strings.TrimSuffix(strings.TrimSpace(text), "\nSee 'podman run --help'")
	return text[strings.LastIndexByte(text, '\n')+1:]
}

// preamble matches the steps that podman lists before the cause of an error. They repeat the image.
var preamble = regexp.MustCompile(`^(Error: |(initializing source|setting up to read manifest and configuration from|reading manifest|pinging container registry|Get) .*?: )+`)

// condense shortens an error of podman to its cause, which comes last.
func condense(line string) string {
	const most = 200
	if line = preamble.ReplaceAllString(line, ""); len(line) > most {
		line = "..." + line[len(line)-most:]
	}
	return strings.ToValidUTF8(line, "")
}

// remove removes a container, and kills it if it runs. Its volumes stay.
func (p podman) remove(name string) error {
	_, err := p.local(context.Background(), "rm", "--force", "--ignore", "--time=0", name)
	return err
}

// Name implements images.Engine, as do the next three methods.
func (podman) Name() string { return "podman" }

func (p podman) Pull(ctx context.Context, name string, l images.Login) error {
	_, err := p.output(ctx, l, "pull", "--quiet", name)
	return err
}

func (p podman) Rename(ctx context.Context, n images.Naming) error {
	command := "tag"
	if n.Remove {
		command = "untag"
	}
	_, err := p.local(ctx, append([]string{command, n.ID}, n.Names...)...)
	return err
}

func (p podman) List(ctx context.Context) (stored []images.Stored, err error) {
	out, err := p.local(ctx, "images", "--all", "--format=json")
	if err == nil {
		err = json.Unmarshal(out, &stored)
	}
	return stored, err
}

// details are those of a stored image.
type details struct {
	ID      string
	Created time.Time
	Config  imageConfig
}

// imageConfig is what an image specifies for its containers.
type imageConfig struct {
	StopSignal string
	User       string
	Volumes    map[string]struct{}
}

func (p podman) inspect(ctx context.Context, name string) (details, error) {
	out, err := p.local(ctx, "image", "inspect", name)
	if err != nil {
		return details{}, err
	}
	var all []details
	if err := json.Unmarshal(out, &all); err != nil || len(all) != 1 {
		return details{}, fmt.Errorf("podman image inspect %s has an unknown format", name)
	}
	return all[0], nil
}

// lookUp returns the digest that a tag has in its registry for this host's architecture. podman
// has no command for that, but a manifest list records it without a download of the image. Unlike
// a client of our own, this follows the host's mirrors, certificates and credential helpers.
func (p podman) lookUp(ctx context.Context, image cluster.Image, l images.Login) (string, error) {
	list := "localhost/ha-lookup:" + rand.Text()
	defer p.local(context.WithoutCancel(ctx), "manifest", "rm", list)
	if _, err := p.local(ctx, "manifest", "create", list); err != nil { // it could add the image, but takes no auth file
		return "", err
	}
	if _, err := p.output(ctx, l, "manifest", "add", list, "docker://"+image.Name()); err != nil {
		if ctx.Err() != nil {
			err = fmt.Errorf("%s did not answer in time", image.Registry)
		}
		return "", err
	}
	out, err := p.local(context.WithoutCancel(ctx), "manifest", "inspect", list)
	if err != nil {
		return "", err
	}
	var index struct{ Manifests []struct{ Digest string } }
	if err := json.Unmarshal(out, &index); err != nil || len(index.Manifests) != 1 {
		return "", fmt.Errorf("podman has found no single image for %s", runtime.GOARCH)
	}
	return index.Manifests[0].Digest, nil
}
