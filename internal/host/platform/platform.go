// Package platform has the oldest versions of other software that ha works with.
package platform

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Requirement is a minimum version.
type Requirement struct {
	Software, Minimum string
	Otherwise         string // what happens with an older one
}

// The manual's installation page lists these.
var (
	Linux   = Requirement{"Linux", "5.4", "ha may be unable to start processes"}        // waitid on a pidfd
	Systemd = Requirement{"systemd", "243", "parts of ha.service are ignored"}          // OOMPolicy
	Nft     = Requirement{"nft", "0.9.3", "the balancer's rules do not load"}           // rules that delete from a set
	Podman  = Requirement{"podman", "4.0", "it rejects options that ha needs"}          // rm --time
	Libvirt = Requirement{"libvirt", "7.0", "it deletes a guest's TPM at every stop"}   // persistent_state
	Compose = Requirement{"Docker Compose", "2.20", "it rejects options that ha needs"} // up --pull never
)

// Check reads the first version number in a text, such as the output of --version. A text without one
// passes: the caller finds a missing program by using it.
func (r Requirement) Check(text string) error {
	found := regexp.MustCompile(`\d+(\.\d+)*`).FindString(text)
	if found == "" || slices.Compare(numbers(found), numbers(r.Minimum)) >= 0 {
		return nil
	}
	return fmt.Errorf("%s %s is too old, so %s: upgrade to %s or later", r.Software, found, r.Otherwise, r.Minimum)
}

func numbers(version string) []int {
	all := make([]int, 3)
	for i, part := range strings.Split(version, ".") {
		if i < len(all) {
			all[i], _ = strconv.Atoi(part) // digits only
		}
	}
	return all
}
