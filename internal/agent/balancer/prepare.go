package balancer

import (
	"errors"
	"fmt"
	"net/netip"

	"golang.org/x/sys/unix"

	"linuxha/internal/cluster"
	"linuxha/internal/driver/nft"
	"linuxha/internal/host/platform"
)

// Prepare reports what this host lacks to balance an address. link is "" if it is not known.
func Prepare(address netip.Addr, link string) (problems []cluster.AgentProblem) {
	add := func(err error, hint string, remark bool) {
		problems = append(problems, cluster.AgentProblem{Parameter: cluster.BalanceParam, Text: fmt.Sprint("cannot balance: ", err), Hint: hint, Remark: remark})
	}
	if err := nft.Check(address); errors.Is(err, nft.ErrNoProgram) {
		add(err, "install the package nftables", false)
	} else if err != nil {
		add(err, "nft must be "+platform.Nft.Minimum+" or later, and the kernel needs nftables with the netdev family, and the modules nft_fwd_netdev, nft_dup_netdev and nft_hash", false)
	}
	if _, err := connections(cluster.Balancer{Address: address}); err != nil {
		add(err, "the kernel needs the module tcp_diag", false)
	}
	if err := unix.Access(arpDirectory+"arp_ignore", unix.W_OK); err != nil && address.Is4() {
		add(fmt.Errorf("%s is not writable: %w", arpDirectory, err), "", false)
	}
	if _, err := locate(link, address); err != nil && link != "" {
		add(err, "", true)
	}
	if path := nft.SavedIn(); path != "" {
		problems = append(problems, cluster.AgentProblem{Parameter: cluster.BalanceParam, Remark: true,
			Text: path + " contains a balancer's table, so the whole firewall fails to load if the interface is missing at boot",
			Hint: "delete the blocks 'table netdev ha_...' from that file"})
	}
	return problems
}
