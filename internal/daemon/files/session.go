package files

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/daemon/files/tree"
)

// busyWait is how long a session waits for the end of another.
const busyWait = 30 * time.Second

// recoveryChecks outlast cluster.StatelessBackoff and a start, since a check takes seconds to fail.
const recoveryChecks = 7

// recoveryTime ends them sooner if each one waits for a back end.
const recoveryTime = time.Minute

// Validated is the note of a Service whose validation has passed.
const Validated = "validated"

var errBusy = errors.New("another push or a scan of these files is in progress; try again")

// session is one node's part in a push: open, plan, stage, install, commit and close, in that
// order. A close before the commit restores the files.
type session struct {
	*Keeper
	set   *set
	block cluster.FileSet

	base   *record
	missed cluster.FilesVersion
	found  tree.Tree // on the disk at the start
	agreed tree.Tree // found, as it would be without this node's edits

	intent
	staged   bool
	swap     *tree.Swap
	saved    string   // the directory with copies of the overwritten files
	loaded   bool     // the service was told to load the new files
	harmed   bool     // it has failed its checks since
	ran      []string // the back ends that ran just before
	reloaded Reloaded
	check    func() (note string, err error)
}

func (k *Keeper) open(ctx context.Context, id string) (_ *session, err error) {
	s := &session{Keeper: k}
	if s.block, err = k.block(id); err != nil {
		return nil, err
	}
	s.set = k.set(id)
	ctx, cancel := context.WithTimeoutCause(ctx, busyWait, errBusy)
	defer cancel()
	if err := s.set.busy.take(ctx); err != nil {
		return nil, err
	}
	if err = cmp.Or(k.settle(ctx, s.set), s.set.load(missedFile, &s.missed)); err == nil {
		s.base, err = s.set.committed()
	}
	if err == nil {
		s.found, err = s.scan()
	}
	if err != nil {
		s.set.busy.release()
		return nil, err
	}
	s.agreed = s.found.Overlay(s.base.Current.Unmask(s.found))
	return s, nil
}

func (s *session) files() tree.Disk         { return s.disk(s.block.FileScope) }
func (s *session) scan() (tree.Tree, error) { return s.set.scanner.Scan(s.files()) }

// isNewcomer reports whether this node has no version, and has to take that of the others.
func (s *session) isNewcomer() bool {
	return s.base.Current.IsZero() && slices.Contains(s.State().MissedPush(s.block), s.Node)
}

// stage stores the new and the previous version, and prepares the swap. source has the new contents.
func (s *session) stage(ctx context.Context, version cluster.FilesVersion, source string) (err error) {
	s.next.Version, s.staged, s.set.ran = version, true, nil
	if err := s.storeContents(ctx, source); err != nil {
		return err
	}
	s.swap = tree.NewSwap(s.block.ID, s.found, s.want)
	if s.saved, err = s.set.saveEdits(s.overwritten(), s.files().Read); err != nil {
		return err
	}
	if err := s.set.save(stagedFile, journal{*s.swap, s.block.Resource, unitsOf(s.block)}); err != nil {
		return err
	}
	if err := s.set.save(nextFile, s.next.compact()); err != nil {
		return err
	}
	return s.swap.Stage(s.files(), func(w io.Writer, e tree.Entry) error { return cmp.Or(ctx.Err(), s.set.read(w, e)) })
}

// storeContents fetches only what this node does not have under any name.
func (s *session) storeContents(ctx context.Context, source string) error {
	lacking, err := s.set.lacking(s.found, s.want, s.next.Current)
	if err != nil {
		return err
	}
	local := 0
	for local < len(lacking) && s.found.Find(lacking[local].Path) == lacking[local] {
		local++
	}
	if err := s.set.add(ctx, lacking[:local], s.files().Read); err != nil || local == len(lacking) {
		return err
	}
	if source == s.Node {
		return tree.Failure("restore", lacking[local].Path, errors.New("its stored copy is missing; try another node"))
	}
	w, err := s.dial(ctx, source)
	if err != nil {
		return err
	}
	defer w.close()
	if err := w.send(message{Op: opFetch, Set: s.block.ID, Tree: tree.Tree{Entries: lacking[local:]}}); err != nil {
		return err
	}
	return s.set.add(ctx, lacking[local:], func(to io.Writer, e tree.Entry) error { return tree.Copy(to, w, e) })
}

// install puts the staged version to use, and tells what that took.
func (s *session) install(ctx context.Context, tried bool) (string, error) {
	s.check = s.checks(ctx, tried)
	validated, err := s.replaceAndValidate(ctx)
	if err := cmp.Or(ctx.Err(), err); err != nil {
		return "", err
	}
	if s.ran, err = s.Service.Running(ctx, s.block.Reload); err != nil { // only now, since the files may include a unit
		return "", err
	}
	s.loaded, s.set.ran = true, s.ran
	s.reloaded, err = s.Service.Reload(ctx, s.block.Resource, unitsOf(s.block), nil)
	checked, harm := s.check() // also after a failed reload, which may have ended the server
	s.harmed = harm != nil && !errors.Is(harm, ErrFailedBefore) && ctx.Err() == nil
	if err := cmp.Or(ctx.Err(), err, harm); err != nil {
		return "", err
	}
	if validated == Validated && len(s.Service.BackEnds(s.block.Reload)) > 0 {
		validated += " " + s.block.Resource // its command does not read their files
	}
	notes := slices.DeleteFunc([]string{validated, s.reloaded.note(), checked}, func(note string) bool { return note == "" })
	if len(s.swap.Changes) > 0 {
		notes = slices.Insert(notes, 0, "installed")
	}
	return cmp.Or(strings.Join(notes, ", "), "unchanged"), nil
}

// checks has none for a newcomer: it may have passed them with the package's default page.
func (s *session) checks(ctx context.Context, tried bool) func() (note string, err error) {
	if s.isNewcomer() {
		return func() (string, error) { return "", nil }
	}
	return s.Service.Checks(ctx, s.block, len(s.swap.Changes) == 0 && !tried)
}

func (s *session) replaceAndValidate(ctx context.Context) (note string, err error) {
	if err := s.set.gate.take(ctx); err != nil {
		return "", err
	}
	defer s.set.gate.release()
	defer func() { s.set.abandoned.Store(err != nil) }() // a start that waits at the gate has to undo it
	now, err := s.scan()
	if err != nil {
		return "", err
	}
	if edits := tree.Compare(s.found, now); len(edits) > 0 {
		return "", errors.New(tree.Quote(edits[0].Path()) + " was edited during the push; try again")
	}
	if err := s.set.rename(stagedFile, installingFile); err != nil {
		return "", err
	}
	if err := s.swap.Install(s.files()); err != nil {
		return "", err
	}
	return s.Service.Validate(ctx, s.block.Resource)
}

func (s *session) commit() error {
	if err := s.set.rename(nextFile, recordFile); err != nil && s.set.has(nextFile) {
		return err
	}
	s.base, s.found, s.agreed = s.next, s.want, s.want.Overlay(s.next.Current)
	s.set.record.Store(s.next)
	if err := s.set.setStale(s.reloaded.Stale); err != nil {
		s.Log.Warn("cannot record which resources need a restart after a push", "resources", s.reloaded.Stale, "error", err)
	}
	r := s.report()
	r.Lacks = firstMissing(s.found, s.agreed)
	s.publish(s.set, r)
	return nil
}

func (s *session) close() error {
	defer s.set.busy.release()
	if !s.staged {
		return nil
	}
	s.set.abandoned.Store(true)
	// Pruning comes first, because it may free the space that a restored directory needs.
	pruneErr := s.set.prune(s.base)
	settleErr := s.settle(context.Background(), s.set)
	if settleErr == nil && s.harmed && len(s.swap.Changes) > 0 {
		settleErr = s.awaitRecovery()
	}
	return cmp.Or(settleErr, pruneErr, s.dropNeedlessCopies())
}

// awaitRecovery keeps the next push waiting, which would otherwise find no spare to try its files.
func (s *session) awaitRecovery() error {
	if v := s.State().Agreed().ServiceOf(s.block.Resource); !v.IsPlainClone() { // it may fail over to a node that is not restored yet
		return nil
	}
	began := time.Now()
	for i := 0; i < recoveryChecks && time.Since(began) < recoveryTime; i++ {
		if _, err := s.check(); err == nil {
			return nil
		}
	}
	return errors.New("restored the files, but the service has not recovered; see 'ha status' before you push again")
}

func (s *session) report() (r cluster.FilesReport) {
	r.Version, r.Missed = s.base.Version, s.missed.Compare(s.base.Version) > 0
	r.Digest, r.Edited = s.found.Digest(), !s.found.Same(s.agreed)
	r.Parties = s.parties(s.block, s.base)
	r.Stale = s.set.stale()
	r.Failed = s.Service.Failed(s.block.Reload)
	return r
}
