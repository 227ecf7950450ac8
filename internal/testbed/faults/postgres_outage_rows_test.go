package faults_test

import (
	"linuxha/internal/cluster/replication"
	"linuxha/internal/testbed/faults"
)

// twoOfThree are the rows that leave two hosts with every commit. They run only without a fence device,
// which would boot the third.
var twoOfThree = []faults.Row{
	{
		Name: "blackout-and-two-return", On: serving, FailsOver: true, Timeout: replication.AnswerWait,
		Power: func(p faults.Power) {
			p.Cut(p.Nodes...)
			p.Boot(p.Serving, p.Spare)
		},
		Undo: "unit start",
	},
	{
		Name: "shutdown-and-crash", On: serving, FailsOver: true,
		Power: func(p faults.Power) {
			p.ShutDown(p.Spare)
			p.Cut(p.Serving)
			p.Boot(p.Spare)
		},
		Undo: "unit start",
	},
}

// commitsInMaintenance starts the primary with Debian's configuration, so that it waits for no
// replica. The client commits there too. The maintenance ends while that server still runs.
var commitsInMaintenance = faults.Row{
	Name: "commits-in-maintenance", On: serving, Spoils: true, FailsOver: true, NeedsFirstHost: true,
	Do: "unit stop\n" + onNodes(`by_hand() { runuser -u postgres -- pg_ctl -D $DATA -l /tmp/by-hand.log "$@"; }
		ha resource maintenance db on
		by_hand stop
		by_hand start -o "-c config_file=$ETC/postgresql.conf"
		local_sql 'create table by_hand ()'
		ha resource probe db || true
		ha resource maintenance db off
		until ha status | grep -q 'a writable server that the cluster did not start'; do sleep 0.5; done
		local_sql 'insert into by_hand default values'
		by_hand stop`),
	Then: `until pg_isready -qh $ADDRESS; do sleep 0.5; done
		[ $(sql 'select count(*) from by_hand') = 1 ]`,
	Undo: "unit start",
}
