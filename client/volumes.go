package client

import "time"

// Volume is a disk that is mirrored between two nodes.
type Volume struct {
	ID string `json:"id"`
	// Primary is the node that may write.
	Primary string `json:"primary,omitempty"`
	// Frozen is true while the primary's writes wait for the cluster to exclude the other copy.
	Frozen bool         `json:"frozen,omitempty"`
	Copies []VolumeCopy `json:"copies"`
	// Encrypted is true if the replication is encrypted.
	Encrypted bool `json:"encrypted,omitempty"`
	// Different is the number of bytes in the blocks in which the copies are known to differ.
	Different int64 `json:"different,omitempty"`
	// Comparing is true while the copies are being compared, of which ComparedPercent is done.
	Comparing       bool `json:"comparing,omitempty"`
	ComparedPercent int  `json:"compared_percent,omitempty"`
	// Compared is when the last comparison has ended.
	Compared time.Time `json:"compared,omitzero"`
}

// VolumeCopy is the half of a volume on one node.
type VolumeCopy struct {
	Node  string          `json:"node"`
	State VolumeCopyState `json:"state"`
	Label Label           `json:"label,omitzero"`
	// Percent is the progress of a copy that is synchronising.
	Percent int `json:"percent,omitempty"`
	// Fault is what is wrong with the copy apart from its state, and Problem says that in words.
	Fault   VolumeFault `json:"fault,omitempty"`
	Problem string      `json:"problem,omitempty"`
	// Rehearsal is the last one on this node.
	Rehearsal *Rehearsal `json:"rehearsal,omitempty"`
}

// VolumeFault is a fault that a node has found in its copy.
type VolumeFault string

const (
	VolumeDiskHangs  VolumeFault = "disk-hangs" // its disk does not respond
	VolumeDiverged   VolumeFault = "diverged"   // DRBD has found a split brain
	VolumeUnprepared VolumeFault = "unprepared" // the node lacks the module, a tool or the disk
	VolumeFailed     VolumeFault = "failed"     // its instance has failed, as after a disk error or with a blank disk
)

// VolumeCopyState is what the cluster knows of the data of a copy.
type VolumeCopyState string

const (
	VolumeCopyMissing       VolumeCopyState = "missing"       // the volume was not created
	VolumeCopyCurrent       VolumeCopyState = "current"       // it has every acknowledged write
	VolumeCopyStale         VolumeCopyState = "stale"         // it may lack acknowledged writes
	VolumeCopySynchronising VolumeCopyState = "synchronising" // it is receiving the blocks that it lacks
	VolumeCopySetAside      VolumeCopyState = "set-aside"     // the loss of its newer writes was accepted
)

// VolumeRequest is a command of 'ha volume' for the node that has to carry it out.
type VolumeRequest struct {
	ID     string       `json:"id"`
	Do     VolumeAction `json:"do"`
	DryRun bool         `json:"dry_run,omitempty"` // make the checks, and change nothing
	Repair bool         `json:"repair,omitempty"`  // for VolumeVerify: overwrite differing blocks with those of the primary
	// Disks are those of the dry run's answer. No other disk is overwritten. A dry run may name disks that
	// the configuration does not have yet.
	Disks []VolumeDisk `json:"disks,omitempty"`
	Link  int          `json:"link,omitempty"` // for a dry run of VolumeCreate, if the configuration does not have the volume yet
	Data  *VolumeData  `json:"data,omitempty"` // for VolumeCopyIn and VolumeCopyOut
	// Encryption is for the same dry run as Link. It is "esp" unless it is set.
	Encryption string `json:"encryption,omitempty"`
	// Snapshot is for the three actions on a snapshot.
	Snapshot SnapshotOptions `json:"snapshot,omitzero"`
}

// SnapshotOptions describe a new snapshot, or name an existing one. Each has a default.
type SnapshotOptions struct {
	// Store is the directory for the blocks that are overwritten during its life, and Size is their limit in bytes.
	Store string        `json:"store,omitempty"`
	Size  int64         `json:"size,omitempty"`
	Limit time.Duration `json:"limit,omitempty"` // of its life
	Name  string        `json:"name,omitempty"`  // for VolumeCheckSnapshot and VolumeReleaseSnapshot
}

// VolumeSnapshot is an image of the spare's copy. It ends once no process has its device open.
type VolumeSnapshot struct {
	Name   string `json:"name"`
	Device string `json:"device,omitempty"` // on the spare, with an ext4 file system
	// Invalid is why the snapshot has ended before its release. What was read from it may be incomplete.
	Invalid string `json:"invalid,omitempty"`
}

// VolumeAction is what a VolumeRequest asks for.
type VolumeAction string

const (
	// VolumeCreate formats the blank disks of both nodes. The asked node gets the first current copy.
	VolumeCreate VolumeAction = "create"
	// VolumeRebuild overwrites the asked node's copy.
	VolumeRebuild VolumeAction = "rebuild"
	// VolumeAcceptLoss lets the asked node's copy be promoted although it may lack acknowledged writes.
	VolumeAcceptLoss VolumeAction = "accept-loss"
	// VolumeGrow enlarges the mirror and its file system. The asked node must be the primary.
	VolumeGrow VolumeAction = "grow"
	// VolumeVerify compares the copies. The asked node must be the primary.
	VolumeVerify VolumeAction = "verify"
	// VolumeTakeSnapshot takes a snapshot of the asked node's copy. That node must be the spare.
	VolumeTakeSnapshot VolumeAction = "take-snapshot"
	// VolumeCheckSnapshot reports whether a snapshot is known to be invalid.
	VolumeCheckSnapshot VolumeAction = "check-snapshot"
	// VolumeReleaseSnapshot removes a snapshot, and reports whether it was valid until then.
	VolumeReleaseSnapshot VolumeAction = "release-snapshot"
	// VolumeRehearse starts the volume's services in a sandbox, on a snapshot. The asked node must be the spare.
	VolumeRehearse VolumeAction = "rehearse"
)

// VolumeAnswer is the result of a VolumeRequest.
type VolumeAnswer struct {
	// Disks are those that the request overwrites.
	Disks []VolumeDisk `json:"disks,omitempty"`
	// Size is that of the volume in bytes, after VolumeCreate and VolumeGrow.
	Size int64 `json:"size,omitempty"`
	// FormerSize is the size before VolumeGrow.
	FormerSize int64 `json:"former_size,omitempty"`
	// Different is the number of bytes in the blocks in which VolumeVerify has found the copies to differ.
	Different int64 `json:"different,omitempty"`
	// Files are the first ones that have such blocks, by their paths within the volume.
	Files []string `json:"files,omitempty"`
	// Progress answers VolumeCopyIn and VolumeCopyOut.
	Progress *VolumeProgress `json:"progress,omitempty"`
	// Snapshot answers the three actions on a snapshot.
	Snapshot *VolumeSnapshot `json:"snapshot,omitempty"`
	// Rehearsal answers VolumeRehearse. After a failure, Journal has the last lines of the sandbox's journal.
	Rehearsal *Rehearsal `json:"rehearsal,omitempty"`
	Journal   string     `json:"journal,omitempty"`
}

// VolumeDisk is the disk below a copy.
type VolumeDisk struct {
	Node string `json:"node"`
	Path string `json:"path"`
	Size int64  `json:"size"` // in bytes
	// Model and Thin are only in the answer to VolumeDescribeDisk.
	Model string `json:"model,omitempty"`
	Thin  bool   `json:"thin,omitempty"` // it takes its blocks from a pool, which can run full
}
