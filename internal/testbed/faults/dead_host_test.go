package faults_test

import (
	"slices"
	"strings"
	"testing"

	"linuxha/internal/cluster"
	"linuxha/internal/ops"
	"linuxha/internal/testbed/faults"
	"linuxha/internal/testbed/lab"
	"linuxha/internal/testbed/tier"
)

// CI plays these tasks, on three hosts.
var (
	webTaskSample      = []string{"status", "standby-of-dead-host", "restart", "reboot-serving"}
	databaseTaskSample = []string{"status", "reboot-spare"}
)

// survivesBoot follows installSite for the tasks that reboot a host.
const survivesBoot = `
umount /var/lib/ha /srv/site /srv/sessions
rmdir /srv/site
ln -s volume /srv/site
chmod 777 /srv/sessions
systemctl --quiet add-wants multi-user.target backend $PHP
`

// inEachCluster calls play for the README's cluster, and in the release check for two hosts with a witness.
func inEachCluster(t *testing.T, s faults.Service, play func(*testing.T, faults.Service)) {
	t.Run("three-hosts", func(t *testing.T) {
		t.Parallel()
		three := s
		three.Nodes = 3
		play(t, three)
	})
	if !tier.IsRelease() {
		return
	}
	t.Run("witness", func(t *testing.T) {
		t.Parallel()
		two := s
		two.Nodes, two.Witness = 2, true
		play(t, two)
	})
}

// withSealing gives the database the README's options. With a witness, synchronous_min = 1 would
// stop all commits for as long as the host is dead.
func withSealing(s faults.Service) faults.Service {
	options := "  promote_after = \"sealing\"\n"
	if !s.Witness {
		options += "  synchronous_min = 1\n"
		s.NeedsSpare = true
	}
	s.Protect = "ha config show >/root/cluster.hcl" + strings.Replace(s.Protect, "  adopt ", options+"  adopt ", 1)
	return s
}

// tasksOfTier returns all tasks for the release check, and otherwise the sample.
func tasksOfTier(tasks []faults.Task, sample []string) []faults.Task {
	if tier.IsRelease() {
		return tasks
	}
	return slices.DeleteFunc(tasks, func(task faults.Task) bool { return !slices.Contains(sample, task.Name) })
}

func TestDeadHostWebTasks(t *testing.T) {
	tier.CI(t)
	service := site(t)
	labsInMemory(t)
	install := service.Install
	service.Install = func(t *testing.T, l *lab.Lab) string { return install(t, l) + survivesBoot }
	service.Functions += "\nSERVICE=nginx-clone" + taskFunctions
	inEachCluster(t, service, func(t *testing.T, s faults.Service) {
		faults.RunTasks(t, s, faults.VRRP, tasksOfTier(slices.Concat(commonTasks, webTasks), webTaskSample))
	})
}

func TestDeadHostDatabaseTasks(t *testing.T) {
	tier.CI(t)
	service := postgres(t)
	service.Functions += "\nSERVICE=db" + taskFunctions
	inEachCluster(t, service, func(t *testing.T, s faults.Service) {
		faults.RunTasks(t, withSealing(s), faults.Sealing, tasksOfTier(slices.Concat(commonTasks, databaseTasks), databaseTaskSample))
	})
}

func TestDeadHostWebFaults(t *testing.T) {
	tier.Release(t)
	needsFencing := func(row faults.Row) bool { return !slices.Contains(row.With, faults.VRRP) }
	rows := slices.DeleteFunc(slices.Clone(webFaults), needsFencing)
	inEachCluster(t, site(t), func(t *testing.T, s faults.Service) {
		faults.RunBesideDeadHost(t, s, faults.VRRP, rows)
	})
}

func TestDeadHostDatabaseFaults(t *testing.T) {
	tier.Release(t)
	// This row commits while a replica is away, but synchronous_min needs the only one that is left.
	needsTwoReplicas := func(row faults.Row) bool { return row.Name == "replica-absent-and-wal-grows" }
	rows := slices.DeleteFunc(slices.Clone(databaseFaults), needsTwoReplicas)
	// The only copy keeps crashing while its disk is full. It serves again without a command, but a
	// crash loop is reported for ten minutes.
	diskFull := &rows[slices.IndexFunc(rows, func(row faults.Row) bool { return row.Name == "disk-full" })]
	diskFull.Undo += "\n" + onNodes(`until ha status | grep -q '^database db: serving'; do sleep 0.5; done
		ha resource cleanup db-server`)
	// This row ends with a rebuild. That of the only replica makes commits wait, and so needs consent.
	rebuild := &rows[slices.IndexFunc(rows, func(row faults.Row) bool { return row.Name == "archive-fails-and-rebuild" })]
	rebuild.Then += " --force"
	inEachCluster(t, postgres(t), func(t *testing.T, s faults.Service) {
		faults.RunBesideDeadHost(t, withSealing(s), faults.Sealing, rows)
	})
}

func TestEveryOperationHasATask(t *testing.T) {
	var played, known []string
	for _, task := range slices.Concat(commonTasks, webTasks, databaseTasks) {
		played = append(played, task.Operations...)
	}
	for _, operation := range ops.List(&cluster.State{}) {
		known = append(known, operation.Name)
		if !slices.Contains(played, operation.Name) {
			t.Errorf("no task plays the operation %q beside a dead host: add one to dead_host_tasks_test.go", operation.Name)
		}
	}
	for _, name := range played {
		if !slices.Contains(known, name) {
			t.Errorf("a task names the unknown operation %q", name)
		}
	}
}

func TestTaskSamplesExist(t *testing.T) {
	for _, name := range slices.Concat(webTaskSample, databaseTaskSample) {
		if !slices.ContainsFunc(commonTasks, func(task faults.Task) bool { return task.Name == name }) {
			t.Errorf("there is no common task %q", name)
		}
	}
}
