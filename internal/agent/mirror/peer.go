package mirror

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/agent/storage"
	"linuxha/internal/cluster/volume"
)

// topic is what a question to the other node of a volume is about.
type topic string

const (
	aboutRole     topic = "role"     // whether the node is ready for a connection
	aboutSize     topic = "size"     // how large the volume is that it serves
	aboutRoom     topic = "room"     // how large a volume its disk could hold
	aboutGrowth   topic = "growth"   // has it let DRBD see the present size of its disk
	aboutBlank    topic = "blank"    // whether its disk may be formatted
	aboutMetadata topic = "metadata" // has it write the metadata of a new volume
	aboutPort     topic = "port"     // has it take part in the test of a new volume's port
	aboutAccounts topic = "accounts" // whether the owners of some files have the same IDs there
	aboutKey      topic = "key"      // has it accept a new key for ESP
	aboutProbe    topic = "probe"    // whether a packet with that key has arrived
)

type question struct {
	Volume string `json:"volume"`
	About  topic  `json:"about"`
	// Disk is the path that the asking node has in its configuration.
	Disk string `json:"disk,omitempty"`
	// Minor and CopyID are for aboutMetadata.
	Minor  int    `json:"minor,omitempty"`
	CopyID string `json:"copy_id,omitempty"`

	Port     portTest          `json:"port,omitzero"`
	Accounts map[string]string `json:"accounts,omitempty"`
	Offer    *keyOffer         `json:"offer,omitempty"`
	Blocks   []comparedBlock   `json:"blocks,omitempty"`
}

type reply struct {
	Error string        `json:"error,omitempty"`
	Role  volume.Answer `json:"role,omitzero"`
	Size  int64         `json:"size,omitempty"` // in KiB
	Blank blankDisk     `json:"blank,omitzero"`
	// Arrived answers aboutProbe.
	Arrived bool `json:"arrived,omitempty"`

	Blocks []comparedBlock `json:"blocks,omitempty"`
}

// serve answers the other node of a volume.
func (a *Agent) serve(ctx context.Context, conn net.Conn, peer string) {
	var q question
	if plugin.ReadQuestion(conn, &q) != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, formatTime)
	defer cancel()
	r, err := a.answer(ctx, peer, q)
	if err != nil {
		r.Error = err.Error()
	}
	conn.SetDeadline(time.Now().Add(plugin.QuestionTime))
	_ = json.NewEncoder(conn).Encode(r) // The peer notices a missing reply.
}

func (a *Agent) answer(ctx context.Context, peer string, q question) (r reply, err error) {
	switch q.About {
	case aboutBlank, aboutMetadata:
		r.Blank, err = a.answerCreation(ctx, q)
		return r, err
	case aboutPort:
		return r, q.Port.run(ctx, a.host, peer)
	case aboutKey, aboutProbe:
		r.Arrived, err = a.answerOffer(ctx, q)
		return r, err
	case aboutAccounts:
		return r, storage.CheckAccounts(q.Accounts)
	}
	in := a.running()[q.Volume]
	if in == nil {
		return r, fmt.Errorf("this node has no copy of %.60q", q.Volume)
	}
	if q.About == aboutBlocks || q.About == aboutSaveBlocks || q.About == aboutRepair {
		return in.answerRecheck(ctx, q)
	}
	if q.About == aboutGrowth {
		return r, in.enlargeLayer(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, questionTime)
	defer cancel()
	switch q.About {
	case aboutRole:
		r.Role = in.answerPeer(ctx)
	case aboutRoom:
		r.Size, err = in.room()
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
	if err := c.checkConfigured(q.Disk); err != nil && q.About == aboutMetadata {
		return blankDisk{}, err
	}
	blank, err := c.checkBlank(ctx, q.Disk)
	if err != nil || q.About == aboutBlank {
		return blank, err
	}
	return blank, c.claimDisk(ctx, q.Minor, q.Disk, q.CopyID)
}
