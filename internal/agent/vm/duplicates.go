package vm

import (
	"fmt"

	"linuxha/internal/cluster"
)

// Duplicates refuses resources that define the same guest.
func Duplicates(uses []cluster.AgentUse) (problems []cluster.AgentProblem) {
	var ids []string
	var definitions []cluster.VMDefinition
	for _, use := range uses {
		if d := definitionOf(use); d.UUID != "" {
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
