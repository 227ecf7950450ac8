package agent

import (
	"crypto/sha256"
	"fmt"
	"os"
	"strings"

	"linuxha/internal/agent/plugin"
	"linuxha/internal/cluster"
	"linuxha/internal/cluster/builtin"
)

// VMDefinition reads the XML of a guest as this node has it. It returns the zero value if there is
// no valid one; Prepare reports why.
func VMDefinition(use cluster.AgentUse) cluster.VMDefinition {
	if use.Agent != cluster.VMAgent {
		return cluster.VMDefinition{}
	}
	op, err := plugin.OperationOf(use, "prepare")
	if err != nil {
		return cluster.VMDefinition{}
	}
	text := builtin.ParseVMParams(op.Params).Definition
	d, err := builtin.ParseDomain(text)
	if err != nil {
		return cluster.VMDefinition{}
	}
	sum := sha256.Sum256([]byte(text))
	_, err = os.Stat("/etc/libvirt/qemu/autostart/" + d.Name + ".xml")
	return cluster.VMDefinition{
		Autostart: err == nil, UUID: d.UUID, Name: fmt.Sprintf("%.255s", d.Name), CPUs: d.VCPUs, MemoryMiB: int(d.MemoryBytes >> 20), Digest: fmt.Sprintf("%x", sum[:4]),
		Images: strings.Join(d.Images(), "\n"),
	}
}

// duplicateVMs refuses resources that define the same guest.
func duplicateVMs(uses []cluster.AgentUse) (problems []cluster.AgentProblem) {
	var ids []string
	var definitions []cluster.VMDefinition
	for _, use := range uses {
		if d := VMDefinition(use); d.UUID != "" {
			ids, definitions = append(ids, use.Resource), append(definitions, d)
		}
	}
	for i, d := range definitions {
		for k, other := range definitions {
			if shared := d.Shared(other); shared != "" && ids[i] != ids[k] {
				problems = append(problems, cluster.AgentProblem{
					Resource: ids[i], Parameter: cluster.DefinitionParam, Unsafe: true,
					Text: fmt.Sprintf("the definition of %s also has %s", ids[k], shared), Hint: "give each guest its own name, UUID ('uuidgen') and disks",
				})
				break
			}
		}
	}
	return problems
}
