package ops

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
)

func apply(c *Change) (err error) {
	switch o := &c.order; {
	case (o.Draft == nil) == (o.Config == nil):
		return refusal(cluster.RefusedInvalid, "apply needs a draft or a config, and not both")
	case o.Config != nil:
		c.Document = config.NewDocument(config.Editable(o.Config))
	default:
		if c.Document, err = readDraft(c.env.State, o.Draft); err != nil {
			return err
		}
	}
	return c.replace()
}

func rollback(c *Change) (err error) {
	if c.Document, err = c.env.Former(c.order.Revision); err != nil {
		return err
	}
	c.Document.Config = config.WithoutAgentRecords(c.Document.Config) // revisions of earlier versions have them
	c.Restores = true
	return c.replace()
}

// replace makes the document the configuration, with what commands and agents have set in the running one.
func (c *Change) replace() error {
	s, o, doc := c.env.State, &c.order, c.Document
	change := &cluster.ConfigChange{Base: cmp.Or(o.Base, s.Revision), Note: o.Note}
	records, _, no := Merge("this configuration", config.Editable(&s.Config), doc.Config, s.RemovedDRBDFences)
	switch {
	case no != nil:
		return no
	case o.For != 0:
		change.Trial = &cluster.TrialChange{Within: o.For}
	case s.Trial != nil:
		return refusal(cluster.RefusedConflict, "the change by %s is unconfirmed: first confirm it or roll it back", s.Trial.By)
	}
	for _, r := range records {
		if r.Outcome != config.RecordKept || r.Ignored != "" {
			doc.Warnings = append(doc.Warnings, doc.Locate(r.Problem()))
		}
	}
	if err := c.pinImages(); err != nil {
		return err
	}
	change.Config, c.Request.AllowRemoval = *doc.Config, o.AllowRemoval
	c.add(cluster.Command{Config: change})
	return nil
}

// Merge adds to cfg, which is called name, what stays of the running configuration: the records
// of agents, and what commands have set.
func Merge(name string, running, cfg *cluster.Config, removed []cluster.DRBDFence) ([]config.AgentRecord, []config.Kept, *client.Refusal) {
	if config.KeepClusterBlock(running, cfg); cfg.Name != running.Name {
		return nil, nil, refusal(cluster.RefusedInvalid, "%s is for the cluster %q, but this is %q; nothing was changed", name, cfg.Name, running.Name)
	}
	cfg.Origin = running.Origin
	records := config.KeepAgentRecords(running, cfg)
	for _, restored := range config.RestoreDRBDFences(removed, cfg) {
		records = slices.DeleteFunc(records, func(r config.AgentRecord) bool { return r.Constraint == restored.Constraint })
		records = append(records, restored)
	}
	return records, config.KeepByHand(running, cfg), nil
}

// Editable returns the running configuration for an editor, and what identifies it. What
// commands and agents set is no part of either.
func Editable(s *cluster.State) (*config.Masked, string) {
	written := config.OfFiles(&s.Config)
	return config.Mask(written, written.WithoutSecrets(nil)), hashOf(config.Format(written))
}

func readDraft(s *cluster.State, d *client.Draft) (*config.Document, error) {
	source := config.Source{Name: "cluster.hcl", Text: []byte(d.Text)}
	if masked, of := Editable(s); d.Of == of {
		source.Text = []byte(masked.Unmask(d.Text))
	} else if d.Of != "" {
		return nil, refusal(cluster.RefusedConflict, "another configuration was applied since you began editing: merge it into your draft")
	}
	if err := config.CheckMarks(source); err != nil {
		return nil, err
	}
	return config.Read(source)
}

func endTrial(t cluster.TrialChange) func(*Change) error {
	return func(c *Change) error {
		c.edit().Trial = &t
		return nil
	}
}

// supposeTakenBack adds what the leader does once the trial is due.
func supposeTakenBack(c *Change) (*cluster.State, error) {
	s := c.env.State
	next, err := c.applied(c.Request.Commands...)
	if err != nil || s.Trial.Before == nil { // a client is not given that
		return next, err
	}
	return next.WithConfig(*beforeTrial(s)), nil
}

// beforeTrial returns the configuration to which an unconfirmed change is rolled back.
func beforeTrial(s *cluster.State) *cluster.Config {
	cfg := config.TakeBack(&s.Config, s.Trial.Before)
	config.RestoreDRBDFences(s.RemovedDRBDFences, cfg)
	return cfg
}

func hashOf(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}
