package storage

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"linuxha/internal/host/spawn"
)

var workerProgram = spawn.Worker{Name: "ha-storage", Dir: "/", Env: []string{"GOMAXPROCS=1"}, Serve: serve}

func init() { workerProgram.Main() }

// job is a function that runs in a worker.
type job[Question, Answer any] string

var jobs = map[string]func(json.RawMessage) (any, error){}

func newJob[Q, A any](name string, run func(Q) (A, error)) job[Q, A] {
	jobs[name] = func(text json.RawMessage) (any, error) {
		var question Q
		if err := json.Unmarshal(text, &question); err != nil {
			return nil, err
		}
		return run(question)
	}
	return job[Q, A](name)
}

type request[Q any] struct {
	Job      string
	Question Q
}

type reply[A any] struct {
	Answer A
	Error  string
}

func serve(socket *os.File, _ []string) {
	requests := json.NewDecoder(socket)
	for {
		var q request[json.RawMessage]
		if requests.Decode(&q) != nil {
			return
		}
		answer, err := jobs[q.Job](q.Question)
		r := reply[any]{Answer: answer}
		if err != nil {
			r.Error = err.Error()
		}
		if json.NewEncoder(socket).Encode(r) != nil {
			return
		}
	}
}

// workerIdleTime is how long an unused worker is kept.
const workerIdleTime = 30 * time.Second

var errHangs = errors.New("the storage does not respond")

// pool starts workers as they are needed, and keeps one.
type pool struct {
	busy sync.Map // by job and object, so that workers do not pile up on storage that hangs

	mu     sync.Mutex
	idle   *os.File
	expiry *time.Timer
}

// swap replaces the idle worker. Either may be nil.
func (p *pool) swap(worker *os.File) (former *os.File) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if former, p.idle = p.idle, worker; former != nil {
		p.expiry.Stop()
	}
	if worker != nil {
		p.expiry = time.AfterFunc(workerIdleTime, p.close)
	}
	return former
}

func (p *pool) close() { p.swap(nil).Close() }

// exchange tries a second worker if the first has died: an agent that unmounts a file system kills its users.
func (p *pool) exchange(question, answer any) (err error) {
	for _, worker := range []*os.File{p.swap(nil), nil} {
		if worker == nil {
			if worker, err = workerProgram.Start(); err != nil {
				break
			}
		}
		if err = json.NewEncoder(worker).Encode(question); err == nil {
			err = json.NewDecoder(worker).Decode(answer)
		}
		if err == nil {
			p.swap(worker).Close()
			return nil
		}
		worker.Close()
	}
	return fmt.Errorf("run %s: %w", workerProgram.Name, err)
}

// run returns errHangs when ctx ends, and at once while the same job still runs for that object.
func (j job[Q, A]) run(ctx context.Context, p *pool, object string, question Q) (none A, err error) {
	key := string(j) + " " + object
	if _, busy := p.busy.LoadOrStore(key, true); busy {
		return none, errHangs
	}
	var r reply[A]
	done := make(chan error, 1)
	go func() {
		err := p.exchange(request[Q]{string(j), question}, &r)
		p.busy.Delete(key)
		done <- err
	}()
	select {
	case <-ctx.Done():
		return none, errHangs
	case err = <-done:
	}
	if r.Error != "" {
		err = errors.New(r.Error)
	}
	return r.Answer, err
}
