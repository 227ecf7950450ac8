package config

import "linuxha/internal/cluster"

// CheckPAF remarks on a condition of PAF's that 'ha init' and 'ha join' break by enabling the daemon.
func CheckPAF(cfg *cluster.Config) []Problem {
	for _, u := range Uses(cfg) {
		if u.Agent.Class == "ocf" && u.Agent.Type == "pgsqlms" {
			return []Problem{{
				At: u.At, Member: "agent", Remark: true,
				Text: "pgsqlms cannot stop a crashed primary, so the database is blocked if that host rejoins before it is rebuilt",
				Hint: "run 'systemctl disable ha' on each node, or use a postgres block",
			}}
		}
	}
	return nil
}
