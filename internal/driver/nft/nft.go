// Package nft installs the nftables table by which a node forwards the packets of a balanced
// virtual IP, along the routes of package balance. The table outlives the process.
package nft

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"linuxha/internal/host/spawn"
	"linuxha/internal/policy/balance"
)

// patience bounds one run of nft.
const patience = 10 * time.Second

// ErrNoProgram is returned if nft is not installed.
var ErrNoProgram = errors.New("the program nft is not installed")

// Install creates or replaces a table. To change its link, remove it first.
func Install(r *Rules) error {
	if err := run(r.script()); err != nil || !r.Forgets {
		return err
	}
	// The sets are emptied only once no rule reads them. During a flush, a rule still finds an element
	// but fails to delete it, so this node would take over a peer's connection that reuses the port.
	return run(fmt.Sprintf("flush set netdev %s recent\nflush set netdev %[1]s opening\n", tableOf(r.Address)))
}

// Check returns why this host could not install a table for an address. It changes nothing.
func Check(address netip.Addr) error {
	mac := net.HardwareAddr{2, 0, 0, 0, 0, 1}
	trial := netip.IPv6Loopback() // so that it is not the name of a table in use
	if address.Is4() {
		trial = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	r := Rules{Address: trial, Ports: []uint16{1}, Link: "lo", MAC: mac, Peers: map[string]Peer{"peer": {mac, trial}}, Table: balance.NewTable("", nil)}
	return run(r.script(), "--check")
}

// SavedIn returns a ruleset that is loaded at boot and contains a balancer's table, or "".
func SavedIn() string {
	for _, path := range []string{"/etc/nftables.conf", "/etc/sysconfig/nftables.conf"} {
		text, _ := os.ReadFile(path) // each distribution has at most one
		if strings.Contains("\n"+string(text), "\ntable netdev "+tablePrefix) {
			return path
		}
	}
	return ""
}

// Installed reports whether the table of an address still has its rules. It starts no program.
func Installed(address netip.Addr) bool {
	rules, err := request(unix.NFT_MSG_GETRULE, unix.NLM_F_DUMP, tableOf(address), entryChain).Execute(unix.NETLINK_NETFILTER, 0)
	return len(rules) > 0 || errors.Is(err, nl.ErrDumpInterrupted)
}

// Remove removes the table of an address, if there is one. It starts no program, so it also works
// when Install fails.
func Remove(address netip.Addr) error {
	exists := func() bool {
		_, err := request(unix.NFT_MSG_GETTABLE, unix.NLM_F_ACK, tableOf(address)).Execute(unix.NETLINK_NETFILTER, 0)
		return err == nil // also fails on a kernel without nftables
	}
	if !exists() {
		return nil
	}
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_NETFILTER)
	if err != nil {
		return fmt.Errorf("delete the table %s: %w", tableOf(address), err)
	}
	defer unix.Close(fd)
	mark := func(message int) []byte { // changes must come in a batch
		r := nl.NewNetlinkRequest(message, 0)
		r.AddRawData([]byte{unix.AF_UNSPEC, unix.NFNETLINK_V0, 0, unix.NFNL_SUBSYS_NFTABLES})
		return r.Serialize()
	}
	batch := slices.Concat(mark(unix.NFNL_MSG_BATCH_BEGIN), request(unix.NFT_MSG_DELTABLE, 0, tableOf(address)).Serialize(), mark(unix.NFNL_MSG_BATCH_END))
	if err := unix.Sendto(fd, batch, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil || exists() {
		return fmt.Errorf("delete the table %s: %w", tableOf(address), cmp.Or(err, errors.New("the kernel has refused")))
	}
	return nil
}

// request asks about the netdev family. The names of a table and of a chain are the attributes 1 and 2.
func request(message, flags int, names ...string) *nl.NetlinkRequest {
	r := nl.NewNetlinkRequest(unix.NFNL_SUBSYS_NFTABLES<<8|message, flags)
	r.AddData(&nl.Nfgenmsg{NfgenFamily: unix.NFPROTO_NETDEV})
	for i, name := range names {
		r.AddData(nl.NewRtAttr(i+1, nl.ZeroTerminated(name)))
	}
	return r
}

func run(script string, options ...string) error {
	program, err := exec.LookPath("nft")
	if err != nil {
		if program, err = exec.LookPath("/usr/sbin/nft"); err != nil {
			return ErrNoProgram
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	cmd := spawn.Command(ctx, program, append(options, "-f", "-")...)
	cmd.Stdin = strings.NewReader(script)
	output, err := cmd.CombinedOutput()
	if first, _, _ := strings.Cut(string(output), "\n"); err != nil && first != "" {
		_, reason, found := strings.Cut(first, "Error: ")
		if !found {
			reason = first
		}
		return fmt.Errorf("nft: %s", reason)
	} else if err != nil {
		return fmt.Errorf("nft: %w", err)
	}
	return nil
}
