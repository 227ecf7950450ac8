package patroni

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/cluster/builtin"
	"linuxha/internal/config"
)

// host is the effective configuration of one host.
type host struct {
	file          string
	scope, member string // Patroni's names for the database and the host
	node          string
	neverPrimary  bool
	passwords     []string
	block         block
	remarks       []config.Remark
}

func (h *host) remark(kind config.RemarkKind, at, format string, args ...any) {
	if r := (config.Remark{Kind: kind, At: at, Text: fmt.Sprintf(format, args...)}); !slices.Contains(h.remarks, r) {
		h.remarks = append(h.remarks, r)
	}
}

func isLocal(s section) bool {
	server, _ := s.values["postgresql"].(map[string]any)
	return s.has("scope") || s.has("restapi") || s.has("bootstrap") || server["data_dir"] != nil
}

// read merges a file with the dynamic configuration, as Patroni does.
func read(f File, shown *File) (*host, error) {
	var mistakes []error
	local, err := parse(f, &mistakes)
	if err != nil {
		return nil, err
	}
	h, own := &host{file: f.Name, passwords: passwordsIn(local.values)}, isLocal(local)
	bootstrap := local.section("bootstrap") // only dcs and pg_hba outlast the creation of the database
	dynamic := bootstrap.section("dcs")
	switch {
	case shown != nil:
		if dynamic, err = parse(*shown, &mistakes); err != nil {
			return nil, err
		}
		if !own || isLocal(dynamic) {
			return nil, fmt.Errorf("%s must be a patroni.yml, and %s the output of 'patronictl show-config'", f.Name, shown.Name)
		}
	case own:
		h.remark(config.Differs, "bootstrap.dcs", "these are the initial settings, which may have changed since; give the output of 'patronictl show-config' with --dynamic")
	default:
		dynamic, local.values = local, nil
		h.remark(config.Differs, f.Name, "the paths, ports and local settings are in patroni.yml; import that file, and give this one with --dynamic")
	}
	h.scope, h.member = local.text("scope"), local.text("name")
	h.node, h.block.name = cmp.Or(f.Node, h.member), blockName(h.scope)
	server, shared := local.section("postgresql"), dynamic.section("postgresql")
	h.server(server, shared)
	h.settings(server.section("parameters"), shared.section("parameters"))
	h.access(server, shared, bootstrap)
	h.replication(dynamic)
	h.slots(dynamic.section("slots"))
	h.api(local.section("restapi"))
	h.tags(local.section("tags"))
	if watchdog := local.section("watchdog"); len(watchdog.values) > 0 && !isOff(watchdog.text("mode")) {
		h.remark(config.LeftOut, local.at("watchdog"), `to reset a lost host, write watchdog = { device = "/dev/watchdog" } in the cluster block`)
	}
	h.reportRest(local, harmlessLocal)
	h.reportRest(dynamic, harmlessDynamic)
	h.reportRest(server, harmlessServer)
	h.reportRest(shared, harmlessServer)
	return h, errors.Join(mistakes...)
}

// blockName drops the version from Debian's scopes, such as 15-main.
func blockName(scope string) string {
	name := regexp.MustCompile(`[^\w-]+`).ReplaceAllString(scope, "-")
	return cmp.Or(strings.TrimLeft(name, "0123456789-"), "db")
}

func (h *host) server(local, shared section) {
	b := &h.block
	b.bin = first("bin_dir", local, shared).text("bin_dir")
	if b.data = local.text("data_dir"); b.data == "" {
		b.data = unknownData
		h.remark(config.ToMend, local.at("data_dir"), "it is not in the file; replace %s with the data directory", unknownData)
	}
	if match := regexp.MustCompile(`/(?:postgresql|pgsql)[/-](\d+)[/.]`).FindStringSubmatch(cmp.Or(b.bin, b.data)); match != nil {
		if version, _ := strconv.Atoi(match[1]); version < builtin.OldestPostgres {
			h.remark(config.ToDo, h.file, "the paths are those of PostgreSQL %d; upgrade to %d or later first", version, builtin.OldestPostgres)
		}
	}
	if dir := local.text("config_dir"); dir != "" && dir != b.data && !strings.HasPrefix(dir, "/etc/postgresql/") {
		h.remark(config.ToDo, local.at("config_dir"), "copy the files from there into the data directory after you have stopped the servers")
	}
	var hosts string
	if hosts, b.port = local.endpoint("listen"); !slices.Contains([]string{"", "*", "0.0.0.0", "[::]", "::"}, hosts) {
		h.remark(config.Differs, "postgresql.listen", "the server listens on all addresses; hba decides who may connect")
	}
	if user := local.section("authentication").section("superuser").text("username"); user != "" && user != "postgres" {
		h.remark(config.ToDo, "postgresql.authentication", "the database needs a superuser with the name of the system user postgres; create it, or set user")
	}
	for _, key := range []string{"create_replica_methods", "create_replica_method"} {
		s := first(key, local, shared)
		if _, isMap := s.values[key].(map[string]any); isMap { // Patroni goes through its keys
			s.values[key] = []any{strings.Join(s.section(key).keys(), "\n")}
		}
		for _, method := range s.list(key) {
			if first(method, local, shared).take(method); method != "basebackup" && method != "pg_clonecluster" {
				h.remark(config.LeftOut, s.at(key), "replicas are always copied from the primary with pg_basebackup")
			}
		}
	}
}

func (h *host) replication(dynamic section) {
	mode, count, strict := dynamic.text("synchronous_mode"), dynamic.text("synchronous_node_count"), dynamic.flag("synchronous_mode_strict")
	if isOn(mode) || strings.EqualFold(mode, "quorum") {
		if h.block.synchronous = count; strict {
			h.block.synchronousMin = "1"
		}
	} else {
		h.remark(config.Differs, "synchronous_mode", "replication becomes synchronous, and cannot be made asynchronous: each commit waits for a replica, as long as there is one")
	}
	h.remark(config.SpelledOut, "postgres "+h.block.name, `promote_after = "lease" fails over without a fence device, as Patroni does; two nodes need a witness or a tie-breaker in place of etcd`)
	ttl := cmp.Or(dynamic.text("ttl"), "30")
	h.remark(config.ToDo, "ttl", `a pause of a few seconds now causes a failover; to wait as long as Patroni, write detection = { interval = "1s", dead_time = %q } in the cluster block`, ttl+"s")
}

// slotOf returns the name of the slot that Patroni keeps for a member.
func slotOf(member string) string {
	return strings.NewReplacer("-", "_", ".", "_").Replace(strings.ToLower(member))
}

func (h *host) slots(slots section) {
	for _, name := range slots.keys() {
		if slot := slots.section(name); slot.text("type") == "logical" || slot.has("database") {
			h.remark(config.Differs, slots.at(name), "a logical slot follows the primary only with failover = true, from PostgreSQL 17 on: see docs/operate/postgresql-slots.md")
		} else {
			h.block.slots = append(h.block.slots, name)
		}
	}
}

func (h *host) api(restapi section) {
	if len(restapi.values) == 0 {
		return
	}
	_, port := restapi.endpoint("listen")
	h.block.healthPort = cmp.Or(port, "8008")
	h.remark(config.SpelledOut, "restapi", "health_port answers the checks of load balancers, such as /primary and /replica, but not tag filters or the rest of Patroni's API")
	h.remark(config.SpelledOut, "restapi", "any replica may confirm a commit, as in Patroni's quorum mode: /sync is 200 on all that keep up and does not promise current reads, and /async is 503 on them; point an /async pool at /replica")
	if restapi.has("certfile") {
		h.remark(config.Differs, "restapi.certfile", "health_port is plain HTTP; turn TLS off in the load balancer's checks")
	}
}

func (h *host) tags(tags section) {
	if priority := tags.text("failover_priority"); priority == "0" || strings.HasPrefix(priority, "-") {
		h.neverPrimary = true
	} else if priority != "" && priority != "1" {
		h.remark(config.LeftOut, tags.at("failover_priority"), `to prefer a node, add a location with role = "Promoted"`)
	}
	h.neverPrimary = tags.flag("nofailover") || h.neverPrimary
	if tags.flag("nosync") && !h.neverPrimary {
		h.neverPrimary = true
		h.remark(config.Differs, tags.at("nosync"), "it becomes never_primary, which also rules out a switchover to this node")
	}
	h.reportRest(tags, "clonefrom")
}
