package cluster

import (
	"slices"
	"strings"
)

// ComposeAgent is ha:compose.
var ComposeAgent = Agent{Class: "ha", Type: "compose"}

// VolumesDirectory is the name of the directory into which 'ha protect' moves the named volumes of a project.
const VolumesDirectory = "ha-volumes"

// NamesProject reports whether a name that stands for a unit is the directory of a Compose project.
func NamesProject(unit string) bool { return strings.HasPrefix(unit, "/") }

// ProjectRecord is what a Compose project last served with. The serving node writes it, and the other
// nodes are compared with it. It has no value from the project's environment.
type ProjectRecord struct {
	Resource string         `json:"resource"`
	Images   []ProjectImage `json:"images,omitempty"`
	Data     []string       `json:"data,omitempty"` // the paths on the host that must follow the project

	// These are digests. Containers changes when any container gets another image or definition.
	Containers string `json:"containers,omitempty"`
	Running    string `json:"running,omitempty"` // of the definition at that time
	Edited     string `json:"edited,omitempty"`  // of the definition in the serving node's files now

	// Moved are the services whose failures have moved the project, and that have not worked since.
	Moved []string `json:"moved,omitempty"`
	// Accepted is set by an administrator while the project is down. It may then start with other images and data.
	Accepted bool `json:"accepted,omitempty"`
}

// ProjectImage is the image of one service of a Compose project.
type ProjectImage struct {
	Service string `json:"service"`
	Name    string `json:"name"` // as the project spells it
	ID      string `json:"id"`
	Digest  string `json:"digest,omitempty"` // REPOSITORY@DIGEST, unless it is in no registry
}

// ProjectCondition is what the node that runs a Compose project knows of it.
type ProjectCondition struct {
	Containers []ProjectContainer `json:"containers,omitempty"`
	// Failing is why a container does not work, once a restart has not repaired it.
	Failing string `json:"failing,omitempty"`
	// FailedJob is how a job has failed that has no restart policy, and that no service awaits.
	FailedJob string `json:"failed_job,omitempty"`
	// Mending is why the project may not serve while a container is being restarted or updated.
	Mending string `json:"mending,omitempty"`
	// Obstacle is why the project could not start on that node again.
	Obstacle string `json:"obstacle,omitempty"`
}

// ProjectContainer is one container of a Compose project.
type ProjectContainer struct {
	Name    string `json:"name"`
	Service string `json:"service"`
	Image   string `json:"image,omitempty"`
	// State is Docker's, "finished" for a job that has succeeded, "missing", or "unknown" while Docker is silent.
	State    string `json:"state"`
	Health   string `json:"health,omitempty"`   // starting, healthy or unhealthy, if it has a health check
	Failures int    `json:"failures,omitempty"` // since it last worked for a minute
}

// ProjectRecordOf returns the record of a primitive, which has no images until the project has served.
func ProjectRecordOf(s *State, id string) ProjectRecord {
	for _, r := range s.Projects {
		if r.Resource == id {
			return r
		}
	}
	return ProjectRecord{Resource: id}
}

// Projects returns the primitives whose agent is ha:compose.
func (c *Config) Projects() (found []*Resource) {
	c.EachPath(func(path []*Resource) {
		if r := path[len(path)-1]; r.Agent == ComposeAgent {
			found = append(found, r)
		}
	})
	return found
}

func usesProjects(c *Config) bool { return len(c.Projects()) > 0 }

func (a *applier) recordProject(c *ProjectRecord) *Rejection {
	if a.s.Config.FindResource(c.Resource) == nil {
		return reject(RefusedNotFound, "there is no resource %s", c.Resource)
	}
	isReplaced := func(r ProjectRecord) bool { return r.Resource == c.Resource }
	a.s.Projects = append(slices.DeleteFunc(slices.Clone(a.s.Projects), isReplaced), *c)
	return nil
}

func (a *applier) dropProjectsOfRemoved() {
	isRemoved := func(r ProjectRecord) bool { return a.s.Config.FindResource(r.Resource) == nil }
	a.s.Projects = slices.DeleteFunc(slices.Clone(a.s.Projects), isRemoved)
}

// cleanUpProjects forgets the failures of their services.
func (a *applier) cleanUpProjects(c *HistoryForget) {
	if !c.Failcount {
		return
	}
	a.s.Projects = slices.Clone(a.s.Projects)
	for i := range a.s.Projects {
		if r := &a.s.Projects[i]; matchesResource(r.Resource, c.Resource) {
			r.Moved = nil
		}
	}
}
