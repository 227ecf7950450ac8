package client

// Container is one container of a Compose project.
type Container struct {
	ProjectContainer
	Label Label `json:"label"`
}

// ProjectFacts answer a UnitQuestion whose name is the directory of a Docker Compose project.
type ProjectFacts struct {
	// Problem is why the cluster cannot run the project on this node. Other fields may then be missing.
	Problem string `json:"problem,omitempty"`
	// Namesakes has the directory of each other project with containers on this node, by its name.
	Namesakes map[string]string `json:"namesakes,omitempty"`
	// StoredImages has the IDs and registry digests of all images of this node.
	StoredImages []string `json:"stored_images,omitempty"`
	// Units are the systemd units that run the project. They are set only with FindData.
	Units []string `json:"units,omitempty"`
	// HasRootless is set if a user of this node runs rootless Docker.
	HasRootless bool `json:"has_rootless,omitempty"`
	// Busy is set while the node awaits the images of the project, or moves its volumes.
	Busy bool `json:"busy,omitempty"`

	// These are set only on a node that runs the project.
	Name       string         `json:"name,omitempty"`
	Directory  string         `json:"directory,omitempty"` // as Compose spells it
	Options    []string       `json:"options,omitempty"`   // of 'docker compose', with which it was started
	Images     []ProjectImage `json:"images,omitempty"`
	Mounts     []ProjectMount `json:"mounts,omitempty"` // that may have data
	Files      []string       `json:"files,omitempty"`  // and directories, which the project only reads
	Containers []string       `json:"containers,omitempty"`
	// Unrestarted are the containers that lack the restart policy of their service.
	Unrestarted []string `json:"unrestarted,omitempty"`
}

// ProjectMount is a volume of a project, or a path of the host to which it may write.
type ProjectMount struct {
	// Name is that of a named volume, SERVICE:PATH for an anonymous one, or else the path.
	Name     string   `json:"name"`
	Path     string   `json:"path"` // of its files on the host; for an anonymous volume, a stand-in
	Services []string `json:"services"`
	// IsVolume is set for a named volume whose files Docker keeps, or finds through a link.
	IsVolume bool `json:"is_volume,omitempty"`
	// Beside is set while Docker keeps those files itself. It is where a VolumeMove without To puts them.
	Beside string `json:"beside,omitempty"`
	IsFile bool   `json:"is_file,omitempty"`
	// IsAnonymous is set for a volume without a name, which each new container replaces.
	IsAnonymous bool `json:"is_anonymous,omitempty"`
	// Problem is why it cannot follow the project to another node.
	Problem string `json:"problem,omitempty"`
}

// VolumeMove takes the files of named volumes out of Docker's directory, and leaves links to them. The first
// request begins it, and the same request again reports in ProjectFacts.Busy whether it continues.
type VolumeMove struct {
	Job     string   `json:"job"` // a unique name
	Volumes []string `json:"volumes"`
	// To is the directory into which each is copied, while the project is stopped. Without it, each is renamed.
	To string `json:"to,omitempty"`
}
