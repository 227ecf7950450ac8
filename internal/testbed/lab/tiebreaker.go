package lab

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"linuxha/client"
)

// Store is a kind of tie-breaker.
type Store string

const (
	WitnessStore Store = "witness"
	DiskStore    Store = "disk"
	S3Store      Store = "s3"
)

// Stores returns all kinds.
func Stores() []Store { return []Store{WitnessStore, DiskStore, S3Store} }

// TiebreakerHost runs the store. With DiskStore it stands for the disk array: the disks work only
// while it runs.
const TiebreakerHost = "tiebreaker"

// StoreLink connects the nodes to TiebreakerHost. It is not a cluster link.
const StoreLink = MaxLinks + 1

// TiebreakerWatchdogTimeout is the watchdog timeout of clusters with a tie-breaker.
const TiebreakerWatchdogTimeout = 5 * time.Second

// TiebreakerFailoverGoal is the outage that a crash may cost such a cluster on an idle machine.
const TiebreakerFailoverGoal = 13 * time.Second

var (
	storeHost    = hostID{Name: TiebreakerHost, Number: 252, StoreLink: true}
	storeAddress = Address(storeHost.Number, StoreLink)
)

// secretFile holds the witness token or the S3 secret on each node.
const secretFile = "/etc/tiebreaker-secret"

// networked reports whether the nodes reach the store over StoreLink.
func (s Store) networked() bool { return s == WitnessStore || s == S3Store }

// Check tells why this user cannot run the store on this machine.
func (s Store) Check() error {
	switch s {
	case WitnessStore:
		return nil
	case DiskStore:
		if _, err := os.Stat(loopControl); err != nil || os.Getuid() != 0 {
			return errors.New("shared disks are loop devices: they need root and " + loopControl)
		}
		return nil
	case S3Store:
		if _, err := os.Stat(s3Program); err != nil {
			return errors.New("the S3 server " + s3Program + " is missing: install SeaweedFS there")
		}
		return nil
	}
	return fmt.Errorf("--tiebreaker %q: want witness, disk or s3", s)
}

func (s Spec) checkTiebreaker() error {
	switch {
	case s.Disks != 0 && s.Tiebreaker != DiskStore:
		return errors.New("--disks needs --tiebreaker disk")
	case s.Disks != 0 && s.Disks != 1 && s.Disks != 3:
		return fmt.Errorf("--disks %d: want 1 or 3", s.Disks)
	case s.Tiebreaker == "" && s.FenceDevice:
		return errors.New("--fence-device needs --tiebreaker: other labs have the device unless you give --watchdog")
	case s.Tiebreaker == "":
		return nil
	case s.Nodes != 2:
		return fmt.Errorf("%d nodes with a tie-breaker: it decides between two, so use --nodes 2", s.Nodes)
	case s.Kernel != "":
		return errors.New("hosts with a kernel of their own do not reach a tie-breaker: use --kernel or --tiebreaker")
	}
	return s.Tiebreaker.Check()
}

// server is the command that TiebreakerHost runs at each boot.
func (s Store) server() []string {
	if s == S3Store {
		return []string{"/bin/sh", "-ec", s3Server()}
	}
	return []string{"/usr/sbin/ha", "witness", "serve"}
}

// tiebreakerBlock is the block of the configuration, "" without a tie-breaker.
func (s Spec) tiebreakerBlock() string {
	var store string
	switch s.Tiebreaker {
	case "":
		return ""
	case WitnessStore:
		store = fmt.Sprintf("witness = { address = %q, token = file(%q) }", storeAddress, secretFile)
	case DiskStore:
		store = "disks = " + quotedList(s.disks())
	case S3Store:
		store = fmt.Sprintf("s3 = { url = %q, region = \"lab\", key = %q, secret = file(%q) }", s3URL(), s3Key, secretFile)
	}
	return "\ntiebreaker {\n  " + store + "\n}\n"
}

// Listed returns the nodes that an active tie-breaker allows to continue alone.
func Listed(s *client.Status) []string {
	if s.Tiebreaker == nil || !s.Tiebreaker.Active {
		return nil
	}
	return s.Tiebreaker.Listed
}

// prepareStore does what an administrator does before configuring the tie-breaker.
func (l *Lab) prepareStore(ctx context.Context) (err error) {
	secret := s3Secret
	switch l.Spec.Tiebreaker {
	case "":
		return nil
	case DiskStore:
		_, err := l.HA(ctx, NodeName(1), append([]string{"tiebreaker", "init", "--yes"}, l.Spec.disks()...)...)
		return err
	case WitnessStore:
		secret, err = l.witnessToken(ctx)
	case S3Store:
		err = l.createBucket(ctx)
	}
	for _, node := range l.Nodes() {
		if err == nil {
			err = l.WriteFile(ctx, node, secretFile, secret)
		}
	}
	return err
}

func (l *Lab) witnessToken(ctx context.Context) (string, error) {
	printed, err := l.HA(ctx, TiebreakerHost, "witness", "add", l.Spec.Name, "--json")
	if err != nil {
		return "", err
	}
	var added struct{ Token string }
	if err := json.Unmarshal([]byte(printed), &added); err != nil {
		return "", fmt.Errorf("read the token: %w", err)
	}
	return added.Token, nil
}
