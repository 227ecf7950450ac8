package volume

import (
	"errors"
	"fmt"
	"time"
)

// The replication begins and ends its encryption without a disconnect. Both nodes first send ESP while
// they accept anything. Only then does the record change, and with it what the nodes require.

// The values of the parameter encryption.
const (
	EncryptionESP  = "esp"
	EncryptionNone = "none"
)

// ESPName is how messages name what a firewall has to admit.
const ESPName = "ESP (IP protocol 50)"

// ESPAdvice is for an administrator whose nodes cannot exchange ESP.
func ESPAdvice(link int) string {
	return fmt.Sprintf(`allow ESP between the two nodes on link %d, in both directions; or, if that link is private, set encryption = "none"`, link)
}

// EncryptionDelay is how long a volume of an older format stays clear after the upgrade. The parameter
// encryption cannot be set earlier.
const EncryptionDelay = 10 * time.Minute

// Stage is what a node's kernel does with the packets of the replication. The values are in node reports.
type Stage string

const (
	// SendsClear accepts both clear and encrypted packets.
	SendsClear Stage = ""
	// SendsESP also accepts both.
	SendsESP Stage = "sends"
	// RequiresESP neither sends nor accepts a clear packet.
	RequiresESP Stage = "requires"
)

// Encryption is what the cluster's state specifies for the encryption of a volume.
type Encryption struct {
	Record Record
	// IsWanted is true if the replication is to be encrypted now.
	IsWanted bool
}

// WantsEncryption reports whether a volume with this value of the parameter is to be encrypted now.
func WantsEncryption(r Record, parameter string, now time.Time) bool {
	if parameter != "" {
		return parameter != EncryptionNone
	}
	// A longer wait shows that a clock is wrong, or was.
	wait := time.Unix(r.EncryptAt, 0).Sub(now)
	return wait <= 0 || wait > 2*EncryptionDelay
}

// NeedsKeys reports whether the nodes have to exchange keys.
func (e Encryption) NeedsKeys() bool { return e.Record.Encrypted || e.IsWanted }

// Stage returns the stage for a node. passes is true if its last probe has reached the peer, which
// matters only to a volume that is not encrypted yet: an encrypted one never falls back.
func (e Encryption) Stage(passes bool) Stage {
	switch {
	case e.Record.Encrypted && e.IsWanted:
		return RequiresESP
	case e.Record.Encrypted, e.IsWanted && passes:
		return SendsESP
	}
	return SendsClear
}

// NextChange returns the change that a node proposes when it and its peer are in these stages.
func (e Encryption) NextChange(node string, own, peer Stage) (change Change, isDue bool) {
	if e.Record.Encrypted == e.IsWanted || own != SendsESP || peer != SendsESP {
		return Change{}, false
	}
	change = Change{Kind: Decrypt, Serial: e.Record.Serial, Node: node}
	if e.IsWanted {
		change.Kind = Encrypt
	}
	return change, true
}

// ConcernsEncryption reports whether a change needs the format that has encryption.
func ConcernsEncryption(c Change) bool { return c.Encrypted || c.Kind == Encrypt || c.Kind == Decrypt }

// decrypt checks the configuration again, because the author may have read an earlier one.
func decrypt(r *Record, ctx Context) error {
	if !ctx.MayBeClear {
		return errors.New(`its configuration does not have encryption = "none"`)
	}
	r.Encrypted = false
	return nil
}
