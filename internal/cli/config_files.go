package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"linuxha/internal/config"
	"linuxha/internal/host/document"
)

// loadConfig reads a file, or all *.hcl and *.hcl.json files of a directory in the
// order of their names. "-" is standard input.
func loadConfig(path string) ([]config.Source, error) {
	if path == "-" {
		text, err := document.Read(os.Stdin, config.MaxSource)
		if err != nil {
			return nil, fmt.Errorf("read configuration from standard input: %w", err)
		}
		return []config.Source{{Name: "<stdin>", Text: []byte(text)}}, nil
	}
	info, err := os.Stat(path)
	if err != nil {
		return nil, fmt.Errorf("read configuration: %w", err)
	}
	names := []string{path}
	if info.IsDir() {
		var skipped []string
		if names, skipped, err = configFiles(path); err != nil {
			return nil, fmt.Errorf("read configuration: %w", err)
		}
		for _, dir := range skipped {
			fmt.Fprintf(os.Stderr, "warning: %s contains configuration files, but subdirectories are not read\n", dir)
		}
		if len(names) == 0 {
			return nil, fmt.Errorf("read configuration: %s contains no *.hcl file", path)
		}
	}
	var sources []config.Source
	for _, name := range names {
		f, err := os.Open(name)
		if err != nil {
			return nil, fmt.Errorf("read configuration: %w", err)
		}
		text, err := document.Read(f, config.MaxSource)
		f.Close()
		if err != nil {
			return nil, fmt.Errorf("read configuration from %s: %w", name, err)
		}
		sources = append(sources, config.Source{Name: name, Text: []byte(text)})
	}
	return sources, nil
}

// configFiles lists the configuration files of a directory by name, and the visible
// subdirectories that have some too.
func configFiles(dir string) (files, skipped []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		switch path := filepath.Join(dir, e.Name()); {
		case strings.HasSuffix(path, ".hcl"), strings.HasSuffix(path, ".hcl.json"):
			files = append(files, path)
		case e.IsDir() && !strings.HasPrefix(e.Name(), "."):
			if inner, deeper, _ := configFiles(path); len(inner)+len(deeper) > 0 {
				skipped = append(skipped, path)
			}
		}
	}
	return files, skipped, err
}
