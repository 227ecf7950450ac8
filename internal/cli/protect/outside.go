package protect

import (
	"fmt"
	"slices"
	"strings"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// checkEngine refuses an exclusive unit with data whose service a container engine runs. A unit that the
// cluster has already only gets a warning, so that its checks can still be updated.
func (d *draft) checkEngine(u Unit) error {
	engine := u.Active()[0].Engine
	switch {
	case engine == "" || d.Stateless:
	case d.NoData:
		d.p.warn("%s runs the containers of %s; give them no restart policy, or it starts a second copy when a crashed node returns", engine, u.Name)
	case d.isNew(u):
		return fmt.Errorf("%s runs the containers of %s outside that unit, so the cluster cannot protect their data:\n"+
			"  - after a crash, a restart policy starts them again on that node, without their storage;\n"+
			"  - their volumes are not visible to the cluster, so a failover could serve empty ones.\n"+
			"For a Compose project, name its directory in place of the unit: ha protect DIRECTORY\n"+
			"Run any other container as an ha:container resource. If they keep no data, add --no-data",
			engine, u.Name)
	case !d.declaresNoData(u):
		d.p.warn("%s runs the containers of %s, so the cluster neither sees their volumes nor controls their restart policy", engine, u.Name)
	}
	return nil
}

// blockFailedStop keeps a failed stop of containers from being answered by fencing. A reboot is no proof
// that they have ended, because their restart policy starts them again.
func (d *draft) blockFailedStop(u Unit, resource *cluster.Resource) {
	engine := u.Active()[0].Engine
	acceptsEngine := engine != "" && d.NoData && !d.Stateless
	isStop := func(op cluster.Operation) bool { return op.Name == "stop" }
	if !acceptsEngine || slices.ContainsFunc(resource.Operations, isStop) {
		return
	}
	block := cluster.NVPair{Name: settings.OnFailure.Name, Value: string(settings.FailBlock)}
	resource.Operations = append(resource.Operations, cluster.Operation{Name: "stop", Attrs: []cluster.NVPair{block}})
	d.p.say("If the stop of %s fails, it waits for an administrator: after a fencing, %s could start its containers again.", u.Name, engine)
}

// describeUnseenData reports whether a part of the service is hidden from the search for data, and shows why.
func (d *draft) describeUnseenData() (unseen bool) {
	if d.Stateless || d.NoData {
		return false
	}
	for _, u := range d.units {
		h := u.Active()[0]
		why := strings.Join(h.ForeignListeners, ", and ")
		if why == "" && lacksProcess(h) {
			why = "it has no process"
		}
		if why != "" && !d.declaresNoData(u) {
			d.p.say("The data of %s is unknown, because %s. Name each of its directories with --data.", u.Name, why)
			unseen = true
		}
	}
	return unseen
}

// declaresNoData reports whether the configuration lets a failover leave a unit's files behind.
func (d *draft) declaresNoData(u Unit) bool {
	return !d.isNew(u) && declaredData(d.cfg.FindResource(ResourceOf(d.cfg, u.Name))) == cluster.NoData
}
