package cli

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"sort"
	"strings"

	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"github.com/spf13/cobra"

	"linuxha/internal/api/metrics"
)

func newMetrics() *cobra.Command {
	cmd := &cobra.Command{
		Use: "metrics", Short: "Print the cluster's metrics for Prometheus", Args: cobra.NoArgs,
		Long: "Print this node's /metrics, without the go_ and process_ metrics, which would clash with those of node_exporter.\n" +
			"If the daemon does not respond, the output is 'ha_up 0', and the exit code is 1.",
		Example: "  ha metrics | grep ha_resource_up\n  ha metrics > ha.tmp; mv ha.tmp /var/lib/prometheus/node-exporter/ha.prom",
	}
	asJSON := addJSON(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		text, down := connect().Metrics(cmd.Context())
		if down != nil {
			text = []byte(metrics.Down)
		}
		parser := expfmt.NewTextParser(model.LegacyValidation)
		families, err := parser.TextToMetricFamilies(bytes.NewReader(text))
		if err != nil {
			return err
		}
		for name := range families {
			if !strings.HasPrefix(name, "ha_") {
				delete(families, name)
			}
		}
		if *asJSON {
			samples, err := expfmt.ExtractSamples(&expfmt.DecodeOptions{Timestamp: model.Now()}, slices.Collect(maps.Values(families))...)
			sort.Sort(samples)
			return errors.Join(down, err, printJSON(cmd.OutOrStdout(), samples))
		}
		for _, name := range slices.Sorted(maps.Keys(families)) {
			if _, err := expfmt.MetricFamilyToText(cmd.OutOrStdout(), families[name]); err != nil {
				return err
			}
		}
		return down
	}
	return cmd
}
