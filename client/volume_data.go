package client

// The actions with which 'ha protect' and 'ha unprotect' move a service's data.
const (
	// VolumeDescribeDisk answers with the asked node's disk among the request's, under a path that survives a reboot.
	VolumeDescribeDisk VolumeAction = "describe-disk"
	// VolumeCopyIn copies directories of the asked node to the volume, which must be mounted there.
	VolumeCopyIn VolumeAction = "copy-in"
	// VolumeCopyOut copies directories of the volume to their mount points, which must not be mounted.
	VolumeCopyOut VolumeAction = "copy-out"
)

// VolumeData are the directories of a VolumeCopyIn or VolumeCopyOut. The first request starts the copy, and
// the same request again returns its progress.
type VolumeData struct {
	Directories []string `json:"directories"`
	// Units may have files open in a dry run, because they are stopped before the copy.
	Units []string `json:"units,omitempty"`
	// Size is that of a volume that is yet to be created, for a dry run.
	Size int64 `json:"size,omitempty"`
	// Job is a unique name of the copy. A request with another name replaces it.
	Job string `json:"job,omitempty"`
	// Revision is that of the configuration in which the service is stopped. A later one ends the copy.
	Revision uint64 `json:"revision,omitempty"`
}

// VolumeProgress is how far a copy has come, in bytes.
type VolumeProgress struct {
	Total    int64 `json:"total"`
	Copied   int64 `json:"copied,omitempty"`
	Compared int64 `json:"compared,omitempty"`
	Done     bool  `json:"done,omitempty"`
}
