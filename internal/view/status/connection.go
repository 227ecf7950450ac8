package status

import (
	"cmp"
	"fmt"
	"strings"

	"linuxha/client"
	"linuxha/internal/cluster/builtin"
)

// libpqTimeouts make libpq notice a dead host within seconds, also while it waits for an answer.
// With its defaults that takes hours.
const libpqTimeouts = "connect_timeout=2 keepalives_idle=1 keepalives_interval=1 keepalives_count=3 tcp_user_timeout=4000"

// addConnection names the virtual IP that follows the primary and returns it, or else names all hosts.
func (d *database) addConnection(x *client.Database) (virtualIP *Primitive) {
	config := &d.State.Config
	port := cmp.Or(config.Param(d.Primitive.Configured, "port"), builtin.Postgres.Parameter("port").Default)
	for _, ip := range config.VirtualIPs() {
		if address, _, _ := strings.Cut(ip.Address, "/"); ip.Address != "" && ip.Serves == d.Primitive.Service {
			x.Connection = fmt.Sprintf("host=%s port=%s %s", address, port, libpqTimeouts)
			return d.View.Primitive(ip.ID)
		}
	}
	var servers []string
	for _, node := range d.context.Nodes {
		servers = append(servers, node+":"+port)
	}
	x.Connection = fmt.Sprintf("host=%s port=%s target_session_attrs=read-write %s", strings.Join(d.context.Nodes, ","), port, libpqTimeouts)
	x.JDBC = "jdbc:postgresql://" + strings.Join(servers, ",") + "/DATABASE?targetServerType=primary&connectTimeout=2&tcpKeepAlive=true"
	return nil
}
