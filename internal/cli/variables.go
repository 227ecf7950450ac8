package cli

import (
	"os"
	"strings"

	"github.com/spf13/cobra"

	"linuxha/internal/config"
)

// variableFlags give values to the variables of a configuration file.
type variableFlags struct{ values, files []string }

func (f *variableFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&f.values, "var", nil, "set a variable of the configuration: `NAME=VALUE`; repeatable")
	cmd.Flags().StringArrayVar(&f.files, "var-file", nil, "set variables from a `FILE` of NAME = VALUE lines; repeatable")
}

// inputs collects the values from the flags and the environment.
func (f variableFlags) inputs() (config.Inputs, error) {
	in := config.Inputs{Environment: map[string]string{}, Flags: map[string]string{}}
	for _, entry := range os.Environ() {
		if assignment, is := strings.CutPrefix(entry, "HA_VAR_"); is {
			name, value, _ := strings.Cut(assignment, "=")
			in.Environment[name] = value
		}
	}
	for _, path := range f.files {
		sources, err := loadConfig(path)
		if err != nil {
			return in, usage("--var-file: %w", err)
		}
		in.Files = append(in.Files, sources...)
	}
	for _, assignment := range f.values {
		name, value, found := strings.Cut(assignment, "=")
		if !found {
			return in, usage("--var needs NAME=VALUE")
		}
		in.Flags[name] = value
	}
	return in, nil
}
