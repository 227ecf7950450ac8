package client

// DiskQuestion asks a node whether it sees the disk to which another one has just written a random block.
type DiskQuestion struct {
	Device     string `json:"device"`
	MountPoint string `json:"mount_point"`
	Offset     int64  `json:"offset"` // of the block, in bytes
	Digest     string `json:"digest"` // its SHA-256, in hexadecimal
}

// DiskAnswer answers a DiskQuestion.
type DiskAnswer struct {
	Shared    bool     `json:"shared"`
	Obstacles []string `json:"obstacles,omitempty"` // as in DataPath, without the node's name
}
