package patroni

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"linuxha/internal/cluster/builtin"
	"linuxha/internal/compat/oldcalls"
	"linuxha/internal/config"
)

// host is the effective configuration of one host.
type host struct {
	file          string
	scope, member string // Patroni's names for the database and the host
	node          string
	neverPrimary  bool
	configDir     string
	synchronous   bool
	quorum        bool // any replica confirms commits, as in ha
	calls         *oldcalls.Finder
	parameters    map[string]string // the settings in force, also those that the block omits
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
func read(f File, shown *File, calls *oldcalls.Finder) (*host, error) {
	var mistakes []error
	local, err := parse(f, &mistakes)
	if err != nil {
		return nil, err
	}
	h, own := &host{file: f.Name, calls: calls, passwords: passwordsIn(local.values)}, isLocal(local)
	bootstrap := local.section("bootstrap")
	local.drop("bootstrap") // only dcs outlasts the creation of the database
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
	if bootstrap.has("pg_hba") {
		h.notInForce(bootstrap.at("pg_hba"), "used it only to create the database, and pg_hba.conf may have changed since")
	}
	h.convert(local, dynamic)
	h.node = cmp.Or(f.Node, h.member)
	h.reportUnread(local)
	h.reportUnread(dynamic)
	return h, errors.Join(mistakes...)
}

func (h *host) convert(local, dynamic section) {
	server, shared := local.section("postgresql"), dynamic.section("postgresql")
	h.ignore(local, "ttl loop_wait retry_timeout synchronous_mode synchronous_mode_strict synchronous_node_count slots")
	h.ignore(server, "use_slots")
	h.ignore(shared, "listen config_dir")

	h.scope, h.member = local.text("scope"), cmp.Or(local.text("name"), server.text("name"))
	h.block.name = blockName(h.scope)
	h.server(server, shared)
	h.replication(dynamic)
	h.settings(server.section("parameters"), shared.section("parameters"))
	h.access(server, shared)
	h.replicaMethods(server, shared)
	h.slots(dynamic, shared)
	h.api(local.section("restapi"))
	h.tags(local.section("tags"))
	h.integrations(local)

	local.drop(harmlessLocal)
	dynamic.drop(harmlessDynamic)
	server.drop(harmlessServer)
	shared.drop(harmlessServer)
}

func (h *host) integrations(local section) {
	watchdog := local.section("watchdog")
	configured, mode := len(watchdog.values) > 0, watchdog.text("mode")
	if configured && !isOff(mode) && !strings.HasPrefix(mode, "disable") {
		h.remark(config.LeftOut, local.at("watchdog"), `to reset a lost host, write watchdog = { device = "/dev/watchdog" } in the cluster block`)
	}
	if consul := local.section("consul"); consul.flag("register_service") {
		h.remark(config.LeftOut, consul.at("register_service"), "define the services in Consul yourself, with HTTP checks of health_port")
	}
	local.drop("watchdog consul")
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
	h.configDir = cmp.Or(local.text("config_dir"), b.data)
	if h.configDir != b.data && !strings.HasPrefix(h.configDir, "/etc/postgresql/") {
		h.remark(config.ToDo, local.at("config_dir"), "copy the files from there into the data directory after you have stopped the servers")
	}
	var hosts string
	if hosts, b.port = local.endpoint("listen"); !isEveryAddress(hosts) {
		h.remark(config.Differs, "postgresql.listen", "the server listens on all addresses; hba decides who may connect")
	}
	logins := local // as in the oldest files
	if local.has("authentication") {
		logins = local.section("authentication")
	}
	if user := logins.section("superuser").text("username"); user != "" && user != "postgres" {
		h.remark(config.ToDo, "postgresql.authentication", "the database needs a superuser with the name of the system user postgres; create it, or set user")
	}
}

func isEveryAddress(hosts string) bool {
	return slices.Contains([]string{"", "*", "0.0.0.0", "[::]", "::"}, hosts)
}

func isLoopback(host string) bool {
	address, _ := netip.ParseAddr(strings.Trim(host, "[]"))
	return host == "localhost" || address.IsLoopback()
}

func (h *host) replicaMethods(local, shared section) {
	for _, key := range []string{"create_replica_methods", "create_replica_method"} {
		s := first(key, local, shared)
		if _, isMap := s.values[key].(map[string]any); isMap { // Patroni goes through its keys
			s.values[key] = []any{strings.Join(s.section(key).keys(), "\n")}
		}
		for _, method := range s.list(key) {
			options := first(method, local, shared)
			if method == "basebackup" { // its options stay, and are reported
				continue
			}
			options.take(method)
			if method != "pg_clonecluster" {
				h.remark(config.LeftOut, s.at(key), "replicas are always copied from the primary with pg_basebackup")
			}
		}
	}
}

func (h *host) replication(dynamic section) {
	mode, count, strict := dynamic.text("synchronous_mode"), dynamic.text("synchronous_node_count"), dynamic.flag("synchronous_mode_strict")
	h.quorum = strings.EqualFold(mode, "quorum")
	h.synchronous = isOn(mode) || h.quorum
	if h.synchronous {
		if h.block.synchronous = count; strict {
			h.block.synchronousMin = "1"
		}
	} else {
		h.remark(config.Differs, "synchronous_mode", "replication becomes synchronous, and cannot be made asynchronous: each commit waits for a replica, as long as there is one")
	}
	h.remark(config.SpelledOut, "postgres "+h.block.name, `promote_after = "lease" fails over without a fence device, as Patroni does; two nodes need a witness or a tie-breaker in place of etcd`)
	h.readTTL(dynamic)
}

// readTTL asks for action only if the ttl was raised, since such hosts are known to pause.
func (h *host) readTTL(dynamic section) {
	const usual = 30
	ttl, err := strconv.Atoi(cmp.Or(dynamic.text("ttl"), strconv.Itoa(usual)))
	if err != nil || ttl <= 0 {
		dynamic.mistake("ttl", "a number of seconds")
	}
	kind := config.SpelledOut
	if ttl > usual {
		kind = config.ToDo
	}
	const (
		deadTimesPerFailover = 5 // one for the detection, and four for the lease
		leastDeadTime        = 3 // seconds, at that interval
	)
	deadTime := max(ttl/deadTimesPerFailover, leastDeadTime)
	h.remark(kind, "ttl", `a pause of a few seconds now causes a failover; detection = { interval = "1s", dead_time = "%ds" } in the cluster block `+
		`tolerates pauses of %[1]ds, and fails over after about %ds`, deadTime, deadTime*deadTimesPerFailover)
}

// slotOf returns the name of the slot that Patroni keeps for a member.
func slotOf(member string) string {
	return strings.NewReplacer("-", "_", ".", "_").Replace(strings.ToLower(member))
}

func (h *host) slots(dynamic, shared section) {
	if shared.has("use_slots") && !shared.flag("use_slots") {
		if dynamic.take("slots") != nil {
			h.notInForce(dynamic.at("slots"), "keeps no slots while use_slots is off")
		}
		return
	}
	slots := dynamic.section("slots")
	for _, name := range slots.keys() {
		slot := slots.section(name)
		kind, database, plugin := slot.text("type"), slot.text("database"), slot.text("plugin")
		if kind == "logical" || kind == "" && database != "" && plugin != "" {
			h.remark(config.Differs, slots.at(name), "a logical slot follows the primary only with failover = true, from PostgreSQL 17 on: see docs/reference/postgresql-slots.md")
		} else {
			h.block.slots = append(h.block.slots, name)
		}
	}
}

func (h *host) api(restapi section) {
	if len(restapi.values) == 0 {
		return
	}
	address, port := restapi.endpoint("listen")
	port = cmp.Or(port, "8008")
	usesTLS := restapi.text("certfile") != ""
	restapi.drop(harmlessAPI)
	if isLoopback(address) {
		h.remark(config.LeftOut, restapi.at("listen"), "it is on loopback, and health_port would listen on all addresses; if local checks need it, add health_port = %s and a firewall rule", port)
		return
	}
	h.block.healthPort = port
	h.remark(config.SpelledOut, "restapi", "health_port answers the checks of load balancers on all addresses, such as /primary and /replica, but not the rest of Patroni's API; "+
		"remove replication_state and tag filters from the checks, because any parameter except lag gets 400")
	h.remark(config.SpelledOut, "restapi", "any replica may confirm a commit, as in Patroni's quorum mode: /sync is 200 on all that keep up and does not promise current reads, and /async is 503 on them; point an /async pool at /replica")
	if usesTLS {
		h.remark(config.Differs, "restapi.certfile", "health_port is plain HTTP; turn TLS off in the load balancer's checks")
	}
}

func (h *host) tags(tags section) {
	if priority := tags.text("failover_priority"); priority == "0" || strings.HasPrefix(priority, "-") {
		h.neverPrimary = true
	} else if priority != "" && priority != "1" {
		h.remark(config.LeftOut, tags.at("failover_priority"), `to prefer a node, add a location with role = "Promoted"`)
	}
	if tags.has("nofailover") { // it overrides the priority
		h.neverPrimary = h.tag(tags, "nofailover")
	}
	switch noSync := h.tag(tags, "nosync"); {
	case noSync && !h.neverPrimary:
		h.neverPrimary = true
		h.remark(config.Differs, tags.at("nosync"), "it becomes never_primary, which also rules out a switchover to this node")
	case h.neverPrimary && h.synchronous && !noSync:
		result := "are on the primary alone"
		if h.block.synchronousMin != "" {
			result = "hang"
		}
		h.remark(config.Differs, tags.at("nofailover"), "Patroni lets this replica confirm commits, and never_primary does not: without another replica, commits %s", result)
	}
	tags.drop("clonefrom")
}

func (h *host) tag(tags section, key string) bool {
	if text, isText := tags.values[key].(string); isText && isOff(text) {
		h.remark(config.Differs, tags.at(key), "it is read as false, but Patroni takes any quoted text for true; write true or false without quotes")
	}
	return tags.flag(key)
}
