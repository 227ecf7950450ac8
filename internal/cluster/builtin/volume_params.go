package builtin

import (
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"
	"unicode"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/volume"
)

// VolumeParams are the parameters of ha:volume.
type VolumeParams struct {
	Disks []VolumeDisk
	Link  int // counted from 1
	Port  int // 0: any free one
	// ResyncRate is in MiB per second.
	ResyncRate int
	Encrypted  bool

	RehearsesWeekly, ComparesMonthly bool
}

// VolumeDisk is one entry of the parameter disks.
type VolumeDisk struct{ Node, Path string }

// maxResyncRate is DRBD's limit, in MiB per second.
const maxResyncRate = 4096

// DiskOn returns the path of a node's disk, or "".
func (p VolumeParams) DiskOn(node string) string {
	for _, disk := range p.Disks {
		if disk.Node == node {
			return disk.Path
		}
	}
	return ""
}

// ParseVolume reads the parameters of ha:volume. With an error it returns the parameter's name.
func ParseVolume(pairs []cluster.NVPair) (p VolumeParams, name string, err error) {
	value := func(name string) string {
		if text := cluster.Value([]cluster.AttrSet{{Pairs: pairs}}, name); text != "" {
			return text
		}
		return Volume.Parameter(name).Default
	}
	for _, pair := range pairs {
		if pair.File != "" && pair.Value == "" {
			return p, pair.Name, errors.New("it cannot come from a file, because both nodes must agree on it")
		}
	}
	if p.Disks, err = parseVolumeDisks(value("disks")); err != nil {
		return p, "disks", err
	}
	if p.Link, err = strconv.Atoi(value("link")); err != nil || p.Link < 1 {
		return p, "link", fmt.Errorf("%q is not the number of a cluster link, counted from 1", value("link"))
	}
	if text := value("port"); text != "" {
		port, err := strconv.ParseUint(text, 10, 16)
		if err != nil || port == 0 {
			return p, "port", fmt.Errorf("%q is not a port from 1 to 65535", text)
		}
		p.Port = int(port)
	}
	if p.ResyncRate, err = parseResyncRate(value("resync_rate")); err != nil {
		return p, "resync_rate", err
	}
	if err := CheckVolumeEncryption(value(cluster.EncryptionParam)); err != nil {
		return p, cluster.EncryptionParam, err
	}
	p.Encrypted = value(cluster.EncryptionParam) == volume.EncryptionESP
	if err := CheckVolumePromoteAfter(value(cluster.PromoteAfterParam)); err != nil {
		return p, cluster.PromoteAfterParam, err
	}
	if p.RehearsesWeekly, err = parseSchedule(value(cluster.RehearseParam), "weekly"); err != nil {
		return p, cluster.RehearseParam, err
	}
	if p.ComparesMonthly, err = parseSchedule(value(cluster.CompareParam), "monthly"); err != nil {
		return p, cluster.CompareParam, err
	}
	return p, "", nil
}

// CheckVolumePromoteAfter returns why a text cannot be the parameter promote_after, or nil.
func CheckVolumePromoteAfter(text string) error {
	if after := cluster.PromoteAfter(text); after != cluster.AfterFencing && after != cluster.AfterSealing {
		return fmt.Errorf("%q is neither fencing nor sealing", text)
	}
	return nil
}

// CheckVolumeEncryption returns why a text cannot be the parameter encryption, or nil.
func CheckVolumeEncryption(text string) error {
	if text != volume.EncryptionESP && text != volume.EncryptionNone {
		return fmt.Errorf("%q is neither esp nor none", text)
	}
	return nil
}

// parseSchedule reads an option that is either its one period, or never.
func parseSchedule(text, period string) (repeats bool, err error) {
	if text != period && text != "never" {
		return false, fmt.Errorf("%q is neither %s nor never", text, period)
	}
	return text == period, nil
}

func parseVolumeDisks(text string) (disks []VolumeDisk, err error) {
	for entry := range strings.FieldsSeq(text) {
		node, device, _ := strings.Cut(entry, "=")
		if node == "" {
			return nil, fmt.Errorf("%q does not name a node", entry)
		}
		if err := CheckVolumeDisk(device); err != nil {
			return nil, fmt.Errorf("%s: %w", node, err)
		}
		disks = append(disks, VolumeDisk{node, device})
	}
	if len(disks) != 2 || disks[0].Node == disks[1].Node {
		return nil, errors.New("a volume needs one disk on each of two nodes")
	}
	return disks, nil
}

// CheckVolumeDisk returns why a path cannot be that of a volume's disk, or nil.
func CheckVolumeDisk(device string) error {
	switch {
	case !strings.HasPrefix(device, "/dev/") || path.Clean(device) != device:
		return fmt.Errorf("%q is not the path of a block device below /dev", device)
	case strings.ContainsAny(device, `"'\`) || strings.ContainsFunc(device, unicode.IsSpace):
		return fmt.Errorf("DRBD cannot use the path %s, which has a quote, backslash or space; use another name of that disk", device)
	}
	return nil
}

func parseResyncRate(text string) (int, error) {
	number, factor := strings.TrimSuffix(text, "MB"), 1
	if gigabytes, found := strings.CutSuffix(text, "GB"); found {
		number, factor = gigabytes, 1024
	}
	rate, err := strconv.Atoi(number)
	hasUnit := number != text
	if err != nil || !hasUnit || rate < 1 || rate > maxResyncRate/factor {
		return 0, fmt.Errorf("%q is not a rate per second from 1MB to 4GB", text)
	}
	return rate * factor, nil
}

// VolumeLink returns the number of the cluster link that carries the replication of a volume.
func VolumeLink(cfg *cluster.Config, id string) int {
	_, pairs := cfg.ParamsOf(cfg.FindResource(id))
	params, _, _ := ParseVolume(pairs) // The configuration was validated.
	return params.Link
}
