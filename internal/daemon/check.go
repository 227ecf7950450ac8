package daemon

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/api"
	"linuxha/internal/cluster"
	"linuxha/internal/config"
	"linuxha/internal/driver/link"
	"linuxha/internal/driver/stream"
)

const checkTime = plugin.QuestionTime

// CheckAgents asks each node what would keep it from running what it is asked about.
func (d *Daemon) CheckAgents(ctx context.Context, questions map[string][]cluster.AgentUse) map[string]api.NodeAnswer {
	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	state, _ := d.State()
	var mu sync.Mutex
	var asking sync.WaitGroup
	answers := map[string]api.NodeAnswer{}
	for node, uses := range questions {
		asking.Go(func() {
			var a api.NodeAnswer
			if node == d.settings.Node {
				a.HostAnswer, a.Err = d.checkHere(ctx, uses)
			} else {
				a.Err = plugin.Ask(ctx, d, state.Member(node), stream.ProtocolCheck, uses, &a.HostAnswer)
			}
			if a.Index > 0 {
				d.AwaitApplied(ctx, a.Index-1)
			}
			mu.Lock()
			defer mu.Unlock()
			answers[node] = a
		})
	}
	asking.Wait()
	return answers
}

func (d *Daemon) checkHere(ctx context.Context, uses []cluster.AgentUse) (a cluster.HostAnswer, err error) {
	l := d.coreRun.Load()
	if l == nil {
		return a, errNotTakingPart
	}
	if len(uses) > 0 && uses[0].Resolve {
		return cluster.HostAnswer{Images: l.containers().ResolveImages(ctx, uses)}, nil
	}
	if len(uses) > 0 && uses[0].Validate {
		l.reinspect(ctx)
		return cluster.HostAnswer{Index: l.serving.ValidateAndReport(ctx, uses)}, nil
	}
	problems := d.withConflicts(l.runner.Check(ctx, uses), uses)
	state, _ := d.State()
	if slices.ContainsFunc(problems, func(p cluster.AgentProblem) bool { return config.PreventsStart(&state.Config, p) }) {
		wake(l.inspectNow) // or 'ha status' could show it minutes after 'ha ready'
	}
	return cluster.HostAnswer{Problems: problems, Zone: time.Now().Format("-07:00")}, nil
}

// AgentMetadata returns an agent's metadata if this node has read it, else nil.
func (d *Daemon) AgentMetadata(agent cluster.Agent) *cluster.AgentMetadata {
	if l := d.coreRun.Load(); l != nil {
		return l.runner.KnownMetadata(agent)
	}
	return nil
}

// connect opens a connection to another member, over whichever link answers first.
func (d *Daemon) connect(ctx context.Context, m *cluster.Member, protocol string) (*tls.Conn, error) {
	if m == nil {
		return nil, errors.New("it has left")
	}
	addresses, err := link.ParseAddresses(m.Links)
	if err != nil {
		return nil, err
	}
	config := &tls.Config{
		Certificates: []tls.Certificate{d.credentials.identity.Certificate()}, InsecureSkipVerify: true,
		VerifyConnection: func(state tls.ConnectionState) error {
			if protocol == stream.ProtocolKeys {
				return checkKey(m, state.PeerCertificates)
			}
			name, err := d.credentials.identity.Verify(state.PeerCertificates)
			if err == nil && name != m.Name {
				err = fmt.Errorf("%s answers in its place", name)
			}
			return err
		},
	}
	conn, err := dialFirst(ctx, addresses, protocol, config)
	if err != nil && strings.Contains(err.Error(), "no application protocol") {
		return nil, errors.New("an older version of ha runs there")
	}
	return conn, err
}

// serveCheck answers a member that asks what this host could run.
func (d *Daemon) serveCheck(conn *tls.Conn, peer string) {
	defer conn.Close()
	var uses []cluster.AgentUse
	if !d.readQuestion(conn, peer, &uses) {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), checkTime)
	defer cancel()
	answer, err := d.checkHere(ctx, uses)
	if err == nil {
		err = json.NewEncoder(conn).Encode(answer)
	}
	if err != nil {
		d.log.Debug("cannot answer a query about agents", "from", peer, "error", err)
	}
}
