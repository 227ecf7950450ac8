package patroni

import (
	"cmp"
	"path"
	"strconv"

	"linuxha/internal/config"
)

// steps is the procedure of docs/start/postgresql.md, with this database's names.
func (h *host) steps() (steps []config.Remark) {
	b := &h.block
	for i, text := range []string{
		"take a backup, and form a cluster with 'ha init' and 'ha join' while Patroni runs; if there is a virtual IP, add it to the block as address",
		"add the block to the cluster's configuration, and run 'ha plan FILE'; read its warnings, and fix every error except that Patroni and its servers run; " +
			"then run 'patronictl pause --wait', and check with 'patronictl list' that the leader is on " + b.adopt,
		"on each host, run 'systemctl disable --now patroni' (or patroni@NAME), which leaves the server running; also stop whatever moves the virtual IP, and change the checks and jobs that call patronictl or look for its process",
		"the downtime begins: on " + b.adopt + ", and then on the replicas, run: runuser -u postgres -- " +
			config.ShellWord(path.Join(b.bin, "pg_ctl")) + " stop -D " + config.ShellWord(b.data),
		"run 'ha apply FILE' and 'ha ready'; to go back before the apply, start Patroni and run 'patronictl resume'",
		"on each host, drop the slots that are named after Patroni's members, or they keep WAL: runuser -u postgres -- psql -p " + cmp.Or(b.port, "5432") +
			` -c "select pg_drop_replication_slot('NAME')"`,
	} {
		steps = append(steps, config.Remark{Kind: config.Step, At: strconv.Itoa(i + 1), Text: text})
	}
	return steps
}
