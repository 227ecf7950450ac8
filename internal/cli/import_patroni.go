package cli

import (
	"os"
	"strings"

	"linuxha/internal/compat/patroni"
)

func importPatroni(file, text string, o importOptions) (*imported, error) {
	if o.name != "" {
		return nil, usage("%s becomes a postgres block for any cluster, so omit --name", file)
	}
	in := patroni.Input{File: patroni.File{Name: file, Text: text, Node: o.node}, Primary: o.primary, Root: os.DirFS("/")}
	if o.dynamic != "" {
		text, err := readImported(o.dynamic)
		if err != nil {
			return nil, err
		}
		in.Dynamic = &patroni.File{Name: o.dynamic, Text: text}
	}
	for _, peer := range o.peers {
		node, peerFile, peerText, err := readPeer(peer, file, text)
		if err != nil {
			return nil, err
		}
		if strings.Contains(node, "/") || strings.HasSuffix(node, ".yml") {
			return nil, usage("%q is not the name of a node; use --peer NODE=FILE", node)
		}
		in.Peers = append(in.Peers, patroni.File{Name: peerFile, Text: peerText, Node: node})
	}
	block, remarks, err := patroni.Convert(in)
	if err != nil {
		return nil, usage("read Patroni's configuration: %w", err)
	}
	return &imported{Configuration: block, Remarks: remarks}, nil
}
