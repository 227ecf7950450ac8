package mirror

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster/volume"
)

// topic is what a question to the other node of a volume is about.
type topic string

const (
	aboutRole     topic = "role"     // whether the node is ready for a connection
	aboutSize     topic = "size"     // how large the volume is that it serves
	aboutBlank    topic = "blank"    // whether its disk may be formatted
	aboutMetadata topic = "metadata" // has it write the metadata of a new volume
)

type question struct {
	Volume string `json:"volume"`
	About  topic  `json:"about"`
	// Disk is the path that the asking node has in its configuration.
	Disk string `json:"disk,omitempty"`
	// Minor and CopyID are for aboutMetadata.
	Minor  int    `json:"minor,omitempty"`
	CopyID string `json:"copy_id,omitempty"`
}

type reply struct {
	Error string        `json:"error,omitempty"`
	Role  volume.Answer `json:"role,omitzero"`
	Size  int64         `json:"size,omitempty"` // in KiB
	Blank blankDisk     `json:"blank,omitzero"`
}

// serve answers the other node of a volume.
func (a *Agent) serve(ctx context.Context, conn net.Conn, _ string) {
	var q question
	if plugin.ReadQuestion(conn, &q) != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, formatTime)
	defer cancel()
	r, err := a.answer(ctx, q)
	if err != nil {
		r.Error = err.Error()
	}
	conn.SetDeadline(time.Now().Add(plugin.QuestionTime))
	_ = json.NewEncoder(conn).Encode(r) // The peer notices a missing reply.
}

func (a *Agent) answer(ctx context.Context, q question) (r reply, err error) {
	if q.About == aboutBlank || q.About == aboutMetadata {
		r.Blank, err = a.answerCreation(ctx, q)
		return r, err
	}
	in := a.running()[q.Volume]
	if in == nil {
		return r, fmt.Errorf("this node has no copy of %.60q", q.Volume)
	}
	ctx, cancel := context.WithTimeout(ctx, questionTime)
	defer cancel()
	switch q.About {
	case aboutRole:
		r.Role = in.answerPeer(ctx)
	case aboutSize:
		r.Size, err = in.servedSize(ctx)
	default:
		err = fmt.Errorf("there is no question %.40q", q.About)
	}
	return r, err
}

func (a *Agent) answerCreation(ctx context.Context, q question) (blankDisk, error) {
	if !a.formatting.TryLock() {
		return blankDisk{}, errFormatting
	}
	defer a.formatting.Unlock()
	c := newCreation(a.host, q.Volume)
	blank, err := c.checkBlank(ctx, q.Disk)
	if err != nil || q.About == aboutBlank {
		return blank, err
	}
	return blank, c.claimDisk(ctx, q.Minor, q.Disk, q.CopyID)
}
