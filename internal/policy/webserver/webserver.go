// Package webserver lists the web servers and proxies that ha knows by name.
package webserver

// Family groups the programs that share their options and the syntax of their configuration.
// It is empty for a server of whose configuration ha knows nothing.
type Family string

const (
	Nginx   Family = "nginx"
	Apache  Family = "apache"
	HAProxy Family = "haproxy"
	Caddy   Family = "caddy"
)

// Server is what ha knows of the program or unit with a name.
type Server struct {
	Name   string
	Family Family

	// StatelessUnit is true if the unit of this name counts as a web server that keeps no data.
	StatelessUnit bool
	// BufferDirectory has only buffers and sockets, which a failover may leave behind.
	BufferDirectory string
	// ForksOnReload is true if a successful reload starts new workers. The units of these servers
	// only send a signal, so systemd reports success even if the server keeps its old configuration,
	// as when a new port is in use.
	ForksOnReload bool
}

var servers = []Server{
	{Name: "nginx", Family: Nginx, StatelessUnit: true, BufferDirectory: "/var/lib/nginx", ForksOnReload: true},
	{Name: "openresty", Family: Nginx, ForksOnReload: true},
	{Name: "angie", ForksOnReload: true},

	{Name: "apache2", Family: Apache, StatelessUnit: true, BufferDirectory: "/var/lib/apache2"},
	{Name: "httpd", Family: Apache, StatelessUnit: true, BufferDirectory: "/var/lib/httpd"},
	{Name: "apachectl", Family: Apache},
	{Name: "apache2ctl", Family: Apache},
	{Name: "start_apache2", Family: Apache},

	{Name: "haproxy", Family: HAProxy, StatelessUnit: true, BufferDirectory: "/var/lib/haproxy", ForksOnReload: true},

	// Caddy keeps certificates in /var/lib/caddy, so that directory is not only for buffers.
	{Name: "caddy", Family: Caddy, StatelessUnit: true},
}

// Named returns the server whose program or unit has a name, without a directory or ".service".
// It returns the zero value for any other name.
func Named(name string) Server {
	for _, server := range servers {
		if server.Name == name {
			return server
		}
	}
	return Server{}
}

// BufferDirectories returns the buffer directories of all servers.
func BufferDirectories() []string {
	var dirs []string
	for _, server := range servers {
		if server.BufferDirectory != "" {
			dirs = append(dirs, server.BufferDirectory)
		}
	}
	return dirs
}
