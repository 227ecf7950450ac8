package cli

import (
	"os"
	"strings"

	"github.com/spf13/cobra"

	"linuxha/client"
)

// connect returns a client of the daemon of this host, or of the nodes that HA_SERVER names.
func connect() *client.Client {
	if nodes := os.Getenv("HA_SERVER"); nodes != "" {
		return client.NewRemoteClient(client.Remote{
			Nodes: strings.Split(nodes, ","), Authority: os.Getenv("HA_AUTHORITY"),
			Token: strings.TrimSpace(os.Getenv("HA_TOKEN")), Certificate: os.Getenv("HA_CERTIFICATE"), Key: os.Getenv("HA_KEY"),
		})
	}
	return client.NewClient(client.SocketPath(rootDir)).For(whoami())
}

// refuseRemote keeps commands that work on this host's files from mixing those up with another cluster.
func refuseRemote(cmd *cobra.Command, _ []string) error {
	switch cmd.CommandPath() {
	case "ha init", "ha join", "ha token", "ha migrate check", "ha migrate start", "ha migrate back", "ha tiebreaker init", "ha witness serve", "ha witness add", "ha witness list", "ha witness remove":
		if os.Getenv("HA_SERVER") != "" {
			return usage("'%s' works only on the local host: unset HA_SERVER", cmd.CommandPath())
		}
	}
	return nil
}
