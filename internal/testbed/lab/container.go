package lab

import (
	"context"
	"errors"
	"fmt"
)

// ContainerPrograms are those that tests of containers need. busybox must be the static one.
var ContainerPrograms = []string{"podman", "crun", "catatonit", "busybox", "docker-registry", "htpasswd"}

// Registry is where StartRegistry listens, on the client.
const Registry = "10.77.1.254:5000"

// RegistryUser is the user of a registry that asks for a password.
const RegistryUser = "deploy"

// ConfigurePodman makes podman work on the nodes and the client.
func (l *Lab) ConfigurePodman(ctx context.Context) (err error) {
	// A host's /var/lib is an overlay, on which podman's overlay driver does not work.
	const storage = "[storage]\ndriver = \"vfs\"\nrunroot = \"/run/images\"\ngraphroot = \"/var/lib/images\"\n"
	const registries = "[[registry]]\nlocation = \"" + Registry + "\"\ninsecure = true\n"
	for _, host := range append(l.Nodes(), Client) {
		err = errors.Join(err, l.WriteFile(ctx, host, "/etc/containers/storage.conf", storage), l.WriteFile(ctx, host, "/etc/containers/registries.conf", registries))
	}
	return err
}

// BuildImage makes an image on a host that serves a word on port 80, or exits if the word is "broken".
// It has sh, httpd and sleep, but no /bin/true. Changes are lines of a Containerfile.
func (l *Lab) BuildImage(ctx context.Context, host, name, word string, changes ...string) error {
	command := `["sh", "-c", "trap exit TERM; httpd -f -h /www & wait $!"]` // process 1 ignores a signal without a handler
	if word == "broken" {
		command = `["sh", "-c", "exit 3"]`
	}
	flags := ""
	for _, change := range append([]string{"CMD " + command}, changes...) {
		flags += " --change '" + change + "'"
	}
	_, err := l.Shell(ctx, host, fmt.Sprintf(`root=$(mktemp -d -p /run); chmod 755 $root; mkdir $root/bin $root/www
cp "$(command -v busybox)" $root/bin
for program in sh httpd sleep; do ln -s busybox $root/bin/$program; done
echo %s >$root/www/index.html
tar -C $root -c . | podman import --quiet %s - %s
rm -r $root`, word, flags, name))
	return err
}

// PushImage builds an image on the client, and pushes it to the registry as NAME:TAG.
func (l *Lab) PushImage(ctx context.Context, name, word string, changes ...string) error {
	if err := l.BuildImage(ctx, Client, Registry+"/"+name, word, changes...); err != nil {
		return err
	}
	_, err := l.Shell(ctx, Client, "podman push --quiet "+Registry+"/"+name)
	return err
}

// StartRegistry starts Debian's docker-registry, which asks for the password unless that is "".
// Its images outlast a stop.
func (l *Lab) StartRegistry(ctx context.Context, password string) error {
	config, before, after := "version: 0.1\nstorage: {filesystem: {rootdirectory: /var/lib/registry}}\nhttp: {addr: \""+Registry+"\"}\n", "", ""
	if password != "" {
		config += "auth: {htpasswd: {realm: lab, path: /etc/registry.users}}\n"
		before = "htpasswd -Bbc /etc/registry.users " + RegistryUser + " " + password
		after = "podman login --username " + RegistryUser + " --password " + password + " " + Registry
	}
	if err := l.WriteFile(ctx, Client, "/etc/registry.yml", config); err != nil {
		return err
	}
	_, err := l.Shell(ctx, Client, before+`
setsid docker-registry serve /etc/registry.yml </dev/null >>/var/log/registry.log 2>&1 &
echo $! >/run/registry.pid
until curl -s --noproxy '*' -o /dev/null http://`+Registry+`/; do sleep 0.05; done
`+after)
	return err
}

// StopRegistry returns when the registry refuses connections.
func (l *Lab) StopRegistry(ctx context.Context) error {
	_, err := l.Shell(ctx, Client, `kill -9 $(cat /run/registry.pid); while curl -s --noproxy '*' -o /dev/null http://`+Registry+`/; do sleep 0.05; done`)
	return err
}
