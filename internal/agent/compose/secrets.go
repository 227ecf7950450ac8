package compose

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
	"linuxha/internal/view/redact"
)

// This file keeps the values of a project's variables out of all that Docker, Compose and the containers say.

// envFiles returns the files from which Compose takes the variables of a project's files.
func envFiles(spec builtin.ComposeSpec) (paths []string) {
	for _, option := range spec.Options {
		if path, isEnvFile := strings.CutPrefix(option, "--env-file="); isEnvFile {
			paths = append(paths, path)
		}
	}
	usual := filepath.Join(spec.Directory, ".env")
	if _, err := os.Stat(usual); err == nil {
		paths = append(paths, usual)
	}
	return paths
}

// variables returns the values in a project's env files, or none if those are invalid. A definition does not show
// which parts of a command are such values, so Compose reads the files as the environment of a stand-in.
func (e engine) variables(ctx context.Context, spec builtin.ComposeSpec) []string {
	paths := envFiles(spec)
	if paths == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()
	services := map[string]any{"stand-in": map[string]any{"image": "none", "env_file": paths}}
	standIn, _ := json.Marshal(map[string]any{"services": services}) // Strings always encode.
	input := bytes.NewReader(bytes.ReplaceAll(standIn, []byte("$"), []byte("$$")))
	text, err := e.docker(ctx, spec.Directory, input, "compose", "--project-name="+spec.Project, "--file=-", "config", "--format=json")
	if err != nil {
		return nil
	}
	d, err := parseDefinition(text, false)
	if err != nil {
		return nil
	}
	return d.environment()
}

// environment returns the values of the services' variables.
func (d *definition) environment() (values []string) {
	for _, s := range d.Services {
		for _, value := range s.Environment {
			if value != nil {
				values = append(values, *value)
			}
		}
	}
	return values
}

// environmentOf returns the values of those variables of some containers whose names are chosen.
func environmentOf(isChosen func(name string) bool, containers ...container) (values []string) {
	for _, c := range containers {
		for _, pair := range c.Config.Env {
			if name, value, _ := strings.Cut(pair, "="); isChosen(name) {
				values = append(values, value)
			}
		}
	}
	return values
}

func anyName(string) bool { return true }

// addSecrets keeps the former ones too, because a container has its values until it is created again.
func (p *project) addSecrets(values []string) {
	p.locked(func() {
		for _, value := range values {
			p.secrets[value] = true
		}
	})
}

// hider returns what hides the values from a project's env files, and some others.
func (p *project) hider(others []string) *strings.Replacer {
	p.locked(func() { others = slices.AppendSeq(others, maps.Keys(p.secrets)) })
	return redact.Hider(others)
}

// outputHider is hider for what a container prints. That mentions harmless variables of its image too often to hide all.
func (p *project) outputHider(c container) *strings.Replacer {
	return p.hider(environmentOf(cluster.SecretName, c))
}

// hideInErrors edits the reasons for which the engine could not start some containers. They may quote a command.
func (p *project) hideInErrors(containers []container) {
	for i, c := range containers {
		if c.State.Error != "" {
			containers[i].State.Error = p.hider(environmentOf(anyName, c)).Replace(c.State.Error)
		}
	}
}
