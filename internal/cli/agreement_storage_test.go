package cli

import (
	"fmt"

	"linuxha/internal/cluster"
)

func storageOn(node string, r cluster.StorageReport) func(*world) {
	return func(w *world) {
		w.applyAll(cluster.SetStorageReports(w.state.Member(node), map[string]cluster.StorageReport{"a": r}))
	}
}

func projectReports(c cluster.ProjectCondition) func(*world) {
	return func(w *world) {
		w.applyAll(w.state.Member("alpha").SetConditions(map[string]cluster.ResourceCondition{"a": {Project: &c}}))
	}
}

// drbdMirror has DRBD's primary on alpha, and a replica on beta to which the agent gives a score.
func drbdMirror(params, score string) func(*world) {
	return func(w *world) {
		w.attribute("alpha", "master-r0", "10000")
		w.add(fmt.Sprintf(`resource "r0" {
  agent  = "ocf:linbit:drbd"
  params = { drbd_resource = "r0", %s }
  op "monitor" {
    interval = "10s"
    role     = "promoted"
  }
}
clone "mirror" {
  resource   = "r0"
  promotable = true
}`, params))
		w.attribute("beta", "master-r0", score)
	}
}

func drbdReports(r cluster.DRBDReport) func(*world) {
	return func(w *world) {
		drbdMirror("", "10000")(w)
		w.applyAll(cluster.SetDRBDReports(w.state, w.state.Member("beta"), map[string]cluster.DRBDReport{"r0": r}))
	}
}

var storageSituations = []situation{
	{name: "a spare has the disk mounted", cause: storageOn("beta", cluster.StorageReport{Stray: "/mnt"}),
		grade: critical, problems: "stray-mount", alerts: "stray-mount", site: "degraded here", primary: true, unready: true},
	{name: "a disk has been mounted twice", cause: func(w *world) {
		w.apply(cluster.Command{Storage: &cluster.StorageRecord{Resource: "a", MountedTwice: "beta"}})
	}, grade: critical, problems: "mounted-twice", alerts: "mounted-twice", site: "degraded here", primary: true, unready: true},
	{name: "fstab mounts the disk", cause: storageOn("beta", cluster.StorageReport{Fstab: "/srv"}),
		grade: critical, problems: "fstab", alerts: "fstab", site: "degraded here", primary: true, unready: true},
	{name: "a mount unit mounts the disk", cause: storageOn("beta", cluster.StorageReport{MountUnit: "srv.mount"}),
		grade: critical, problems: "fstab", alerts: "fstab", site: "degraded here", primary: true, unready: true},
	{name: "a process holds the device open", cause: storageOn("alpha", cluster.StorageReport{Openers: []string{`"multipathd" (PID 7)`}}),
		grade: warning, problems: "disk-held", alerts: "disk-held", site: "degraded here", primary: true, unready: true},
	{name: "the disk is full", cause: storageOn("alpha", cluster.StorageReport{Full: []string{"/srv"}}),
		grade: critical, problems: "data-unwritable", alerts: "data-unwritable", site: "degraded here", primary: true, unready: true},
	{name: "a data directory has lost its mount", cause: storageOn("alpha", cluster.StorageReport{Unshared: []string{"/srv"}}),
		grade: critical, problems: "data-unshared", alerts: "data-unshared", site: "degraded here", primary: true, unready: true},
	{name: "a unit writes local files", cause: storageOn("alpha", cluster.StorageReport{LocalData: []string{"/var/lib/a"}}),
		grade: warning, problems: "local-data", alerts: "local-data", site: "degraded here", primary: true, unready: true},
	{name: "a spare has files in its mount point", cause: storageOn("beta", cluster.StorageReport{BelowMount: "/srv/rows"}),
		grade: warning, problems: "mount-point-files", alerts: "mount-point-files", site: "degraded here", primary: true},
	{name: "a mount has set files aside", cause: storageOn("alpha", cluster.StorageReport{SetAside: []string{"/srv.set-aside"}}),
		grade: warning, problems: "mount-point-files", alerts: "mount-point-files", site: "degraded here", primary: true},
	{name: "Docker runs the service of a unit", cause: storageOn("alpha", cluster.StorageReport{Engine: "Docker"}),
		grade: warning, problems: "container-engine", alerts: "container-engine", site: "degraded here", primary: true, unready: true},
	{name: "a container keeps failing", cause: projectReports(cluster.ProjectCondition{Failing: "the container a-app-1 has exited with 3"}),
		grade: critical, problems: "container-failing", alerts: "container-failing", site: "degraded here", primary: true, unready: true},
	{name: "a job has failed", cause: projectReports(cluster.ProjectCondition{FailedJob: "the container a-seed-1 has exited with 1"}),
		grade: warning, problems: "job-failed", alerts: "job-failed", site: "degraded here", primary: true},
	{name: "a Compose file is invalid", cause: projectReports(cluster.ProjectCondition{Obstacle: "the Compose project is invalid"}),
		grade: warning, problems: "compose-project", alerts: "compose-project", site: "degraded here", primary: true, unready: true},
	{name: "a wrapper runs without a part", cause: storageOn("alpha", cluster.StorageReport{MissingPart: "a@main.service"}),
		grade: critical, problems: "part-missing", alerts: "part-missing", site: "degraded here", primary: true, unready: true},
	{name: "DRBD has two copies", pair: true, cause: drbdMirror("", "10000"), grade: healthy, site: "ok here", primary: true},
	{name: "DRBD has scores of its own", pair: true, cause: drbdMirror(`adjust_master_score = "0 0 5 10"`, "10"), grade: healthy, site: "ok here", primary: true},
	{name: "DRBD's replica has no disk", pair: true, cause: drbdMirror("", "10"),
		grade: warning, problems: "no-spare single-copy", alerts: "no-spare single-copy", site: "ok here", primary: true, unready: true},
	{name: "DRBD's replica is disconnected", pair: true, cause: drbdMirror("", "1000"),
		grade: warning, problems: "no-spare single-copy", alerts: "no-spare single-copy", site: "ok here", primary: true, unready: true},
	{name: "DRBD has no fencing policy", pair: true, cause: drbdReports(cluster.DRBDReport{NoPolicy: true}),
		grade: critical, problems: "drbd-fencing", alerts: "drbd-fencing", site: "ok here", primary: true, unready: true},
	{name: "DRBD's policy lets writes continue", pair: true, cause: drbdReports(cluster.DRBDReport{KeepsWriting: true}),
		grade: warning, problems: "drbd-fencing", alerts: "drbd-fencing", site: "ok here", primary: true, unready: true},
	{name: "DRBD's handler lacks a tool", pair: true, cause: drbdReports(cluster.DRBDReport{HandlerFault: "it needs cibadmin"}),
		grade: warning, problems: "drbd-handler no-spare", alerts: "drbd-handler no-spare", site: "ok here", primary: true, unready: true},
	{name: "an agent rules out its only replica", pair: true, cause: func(w *world) { w.attribute("beta", "master-pg", "-INFINITY") },
		grade: warning, problems: "no-spare single-copy", alerts: "no-spare single-copy", site: "ok here", primary: true, unready: true},
}
