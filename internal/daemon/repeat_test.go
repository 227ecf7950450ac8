package daemon_test

import (
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func (n *node) files() map[string]string {
	all := map[string]string{}
	filepath.WalkDir(n.root, func(path string, _ fs.DirEntry, _ error) error {
		text, _ := os.ReadFile(path)
		all[path] = string(text)
		return nil
	})
	return all
}

func TestRepeatedInitAndJoin(t *testing.T) {
	const port = 16990
	first, second, stranger := newNode(t, port, 1), newNode(t, port, 2), newNode(t, port, 3)
	type result struct {
		Token            string
		Changed, Started bool
	}
	run := func(n *node, args ...string) (r result) {
		t.Helper()
		if err := json.Unmarshal([]byte(n.must(slices.Concat(args, []string{"--json"})...)), &r); err != nil {
			t.Fatal(err)
		}
		return r
	}
	init := []string{"init", "--name", "test", "--node", first.name, "--link", first.links[0]}
	made := run(first, init...)
	first.start()
	until(t, "the first node is online", func() error { return online(first) })
	join := []string{"join", first.links[0], "--token", made.Token, "--node", second.name, "--link", second.links[0]}
	if joined := run(second, join...); !made.Changed || !joined.Changed {
		t.Errorf("the first time: %+v, %+v", made, joined)
	}
	if again := run(first, append(init, "--daemon")...); again != (result{Started: true}) {
		t.Errorf("init beside a running daemon: %+v", again)
	}
	if out, err := second.command(join...).CombinedOutput(); err != nil || strings.Contains(string(out), "still a member") {
		t.Errorf("join beside a member with quorum: %v: %s", err, out)
	}
	first.kill()
	if out, err := second.command(join...).CombinedOutput(); err != nil || !strings.Contains(string(out), "still a member") {
		t.Errorf("join while no member answers: %v: %s", err, out)
	}

	foreign := run(stranger, "init", "--name", "test", "--node", stranger.name, "--link", stranger.links[0]).Token
	for n, command := range map[*node][]string{first: init, second: join} {
		before := n.files()
		if again := run(n, command...); again != (result{}) || !strings.Contains(n.must(command...), "nothing was changed") {
			t.Errorf("%s again: %+v", command[0], again)
		}
		differences := map[string]string{"--node=other": `name is not "other"`, "--link=" + n.links[1]: "its links are " + n.links[0]}
		if n == first {
			differences["--name=other"], differences["--detection=fast"] = `cluster's name is not "other"`, "--detection normal, not fast"
		} else {
			differences["--token="+foreign] = "another cluster"
		}
		for flag, want := range differences {
			if _, err := n.run(slices.Concat(command, []string{flag})...); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s %s: %v, want %q", command[0], flag, err, want)
			}
		}
		if !maps.Equal(n.files(), before) {
			t.Errorf("a repeated %s has changed files", command[0])
		}
	}
}
