package settings

import (
	"strings"
	"time"
)

// FenceParameters are those parameters of fence devices that the cluster itself reads;
// their agents never see them.
var FenceParameters = &Table{}

// FenceActions are the actions of fence devices that have parameters of their own.
var FenceActions = []string{"reboot", "off", "on", "list", "monitor", "status", "metadata", "validate-all"}

// HostCheck is how the targets of a fence device are known.
type HostCheck string

const (
	HostStatic  HostCheck = "static-list"
	HostDynamic HostCheck = "dynamic-list"
	HostStatus  HostCheck = "status"
	HostAny     HostCheck = "none"
)

var (
	FenceHostList = newText(FenceParameters, Option{Name: "pcmk_host_list", By: Devices, Default: "none",
		Meaning: "The nodes that the device can fence; `hosts = [...]` sets it."})
	FenceHostMap = newText(FenceParameters, Option{Name: "pcmk_host_map", By: Devices, Default: "none",
		Meaning: `The nodes that it can fence, each with the plug or virtual machine that identifies it: "alpha:1;beta:2".`})
	FenceHostCheck = newChoice(FenceParameters, HostCheck(""), Option{Name: "pcmk_host_check", By: Devices, Default: "static-list if hosts are given, else the best method that its agent supports",
		Meaning: "How its targets are determined.",
		Choices: []Choice{
			{"static-list", "by the list and the map above"},
			{"dynamic-list", "by the agent's action list"},
			{"status", "by the agent's action status, for each node"},
			{"none", "it can fence every node"},
		}})
	FenceHostArgument = newText(FenceParameters, Option{Name: "pcmk_host_argument", By: Devices, Default: "from the agent's metadata",
		Meaning: "The agent's parameter that names the plug; with none, no such parameter is passed."})
	FenceActionLimit = newNumber(FenceParameters, 1, -1, Option{Name: "pcmk_action_limit", By: Devices,
		Meaning: "How many nodes it can fence at once; -1 for any number."})
	FenceDelayBase = newSpan(FenceParameters, 0, Option{Name: "pcmk_delay_base", By: Devices,
		Meaning: `How long to wait before it fences, for all nodes or for each ("alpha:1s;beta:5s"); the node that is to survive gets the longer time. ` + "`delay` sets it."})
	FenceDelayMax = newSpan(FenceParameters, 0, Option{Name: "pcmk_delay_max", By: Devices,
		Meaning: "The fencing delay is random, between `pcmk_delay_base` and this; `delay_max` sets it."})
	_ = newText(FenceParameters, Option{Name: "pcmk_ACTION_action", By: Devices, Default: "ACTION",
		Meaning: "The agent action to call in place of ACTION."})
	_ = FenceParameters.add(Option{Name: "pcmk_ACTION_timeout", Kind: Duration, By: Devices, Default: "`fencing_timeout`",
		Meaning: "The timeout of ACTION, including all retries."})
	_ = newNumber(FenceParameters, 2, 0, Option{Name: "pcmk_ACTION_retries", By: Devices,
		Meaning: "The number of attempts of ACTION within that time."})
)

// FenceParameterNames are all names that such a parameter can have.
func FenceParameterNames() []string {
	var names []string
	for _, o := range FenceParameters.options {
		if before, after, ok := strings.Cut(o.Name, "ACTION"); ok {
			for _, action := range FenceActions {
				names = append(names, before+action+after)
			}
			continue
		}
		names = append(names, o.Name)
	}
	return names
}

// FenceActionTimeout is how long all tries of an action may take, if the parameters of
// its device say so.
func FenceActionTimeout(params Values, action string) (time.Duration, bool) {
	text, set := params["pcmk_"+action+"_timeout"]
	return readTimeout(text), set
}
