package cluster

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"linuxha/internal/cluster/settings"
)

// AgentMetadata is what an agent says of itself.
type AgentMetadata struct {
	Agent      Agent             `json:"agent"`
	Version    string            `json:"version,omitempty"` // of the interface: 1.0, 1.1
	Short      string            `json:"short,omitempty"`
	Long       string            `json:"long,omitempty"`
	Parameters []AgentParameter  `json:"parameters,omitempty"`
	Actions    []AdvisedAction   `json:"actions,omitempty"`
	Special    map[string]string `json:"special,omitempty"` // tag and value of the agent's <special> elements
}

// AgentParameter is one parameter of an agent.
type AgentParameter struct {
	Name        string   `json:"name"`
	Type        string   `json:"type,omitempty"` // string integer boolean second select; built-in agents: address interface label
	Default     string   `json:"default,omitempty"`
	Options     []string `json:"options,omitempty"` // of a select
	Required    bool     `json:"required,omitempty"`
	Unique      bool     `json:"unique,omitempty"`       // no two resources of this agent may share its value
	UniqueGroup string   `json:"unique_group,omitempty"` // the same for the values of the group together
	// Reloadable: a change needs a reload, not a restart. Agents of interface 1.0 say it with
	// unique="0" and a reload action; those of 1.1 with reloadable="1" and reload-agent.
	Reloadable bool   `json:"reloadable,omitempty"`
	Private    bool   `json:"private,omitempty"` // its value is a secret
	Deprecated bool   `json:"deprecated,omitempty"`
	ReplacedBy string `json:"replaced_by,omitempty"`
	Short      string `json:"short,omitempty"`
	Long       string `json:"long,omitempty"`
}

// AdvisedAction is one action that an agent has, with the times that it advises.
type AdvisedAction struct {
	Name       string        `json:"name"`
	Interval   time.Duration `json:"interval,omitempty"`
	Timeout    time.Duration `json:"timeout,omitempty"`
	StartDelay time.Duration `json:"start_delay,omitempty"`
	Depth      string        `json:"depth,omitempty"` // OCF_CHECK_LEVEL
	Role       string        `json:"role,omitempty"`
	OnTarget   bool          `json:"on_target,omitempty"` // fencing: must run on the target itself
	Automatic  bool          `json:"automatic,omitempty"` // fencing: unfencing ("on") when a node joins
}

// Parameter returns the parameter of that name, or nil.
func (m *AgentMetadata) Parameter(name string) *AgentParameter {
	for i := range m.Parameters {
		if m.Parameters[i].Name == name {
			return &m.Parameters[i]
		}
	}
	return nil
}

// Action returns the first action of that name, or nil.
func (m *AgentMetadata) Action(name string) *AdvisedAction {
	for i := range m.Actions {
		if m.Actions[i].Name == name {
			return &m.Actions[i]
		}
	}
	return nil
}

// Check says what is wrong with the parameter params[i]: an unknown name, with
// the nearest known one, or a value that its type excludes. It is nil for a
// parameter that is fine. A value that comes from a file is not looked at.
func (m *AgentMetadata) Check(pair NVPair) error {
	p := m.Parameter(pair.Name)
	if p == nil {
		names := make([]string, 0, len(m.Parameters))
		for _, q := range m.Parameters {
			if !q.Deprecated {
				names = append(names, q.Name)
			}
		}
		if near := Nearest(pair.Name, names); near != "" {
			return fmt.Errorf("%s has no parameter %q; did you mean %q?", m.Agent, pair.Name, near)
		}
		return fmt.Errorf("%s has no parameter %q; it has %s", m.Agent, pair.Name, strings.Join(names, ", "))
	}
	if pair.File != "" {
		return nil
	}
	switch p.Type {
	case "integer":
		if _, err := strconv.Atoi(pair.Value); err != nil {
			return fmt.Errorf("parameter %s of %s: %q is not a whole number", p.Name, m.Agent, pair.Value)
		}
	case "boolean":
		if _, ok := settings.AgentBool(pair.Value); !ok {
			return fmt.Errorf("parameter %s of %s: %q is neither true nor false", p.Name, m.Agent, pair.Value)
		}
	case "second":
		if _, err := settings.ParseSeconds(pair.Value); err != nil {
			return fmt.Errorf("parameter %s of %s: %w", p.Name, m.Agent, err)
		}
	case "address":
		if _, err := ParseAddress(pair.Value); err != nil {
			return fmt.Errorf("parameter %s of %s: %w", p.Name, m.Agent, err)
		}
	case "interface":
		if !IsInterfaceName(pair.Value) {
			return fmt.Errorf("parameter %s of %s: no interface can be called %q: a name has 1 to 15 characters, and no blank, slash or colon", p.Name, m.Agent, pair.Value)
		}
	case "label":
		if len(pair.Value) > MaxInterfaceName {
			return fmt.Errorf("parameter %s of %s: %q is too long: a label has at most %d characters", p.Name, m.Agent, pair.Value, MaxInterfaceName)
		}
	case "select":
		if !slices.Contains(p.Options, pair.Value) {
			return fmt.Errorf("parameter %s of %s: %q is none of %s", p.Name, m.Agent, pair.Value, strings.Join(p.Options, ", "))
		}
	}
	return nil
}

// MaxInterfaceName is the longest name of an interface, or label of an address, that
// the kernel takes.
const MaxInterfaceName = 15

// IsInterfaceName tells whether the kernel takes a name for an interface.
func IsInterfaceName(name string) bool {
	if name == "" || name == "." || name == ".." {
		return false
	}
	return len(name) <= MaxInterfaceName && !strings.ContainsAny(name, "/: \t\n\v\f\r")
}

// ParseAddress reads the address of a service, with or without the length of its
// network's prefix; without, that is -1.
func ParseAddress(text string) (netip.Prefix, error) {
	addr, bits := netip.Addr{}, -1
	if prefix, err := netip.ParsePrefix(text); err == nil {
		addr, bits = prefix.Addr(), prefix.Bits()
	} else if addr, err = netip.ParseAddr(text); err != nil {
		return netip.Prefix{}, fmt.Errorf("%q is not an address such as 10.0.0.100/24 or 2001:db8::100/64", text)
	}
	switch {
	case addr.Is4In6() || addr.Zone() != "":
		return netip.Prefix{}, fmt.Errorf("%q: an address has no zone, and IPv4 is written without ::ffff", text)
	case addr.IsUnspecified() || addr.IsMulticast():
		return netip.Prefix{}, fmt.Errorf("%q is not the address of a host", text)
	}
	return netip.PrefixFrom(addr, bits), nil
}

// Missing returns the names of required parameters that params lacks, under their old
// names as well. What has a default is never missing.
func (m *AgentMetadata) Missing(params []NVPair) []string {
	var missing []string
	for _, p := range m.Parameters {
		given := func(pair NVPair) bool {
			old := m.Parameter(pair.Name)
			return pair.Name == p.Name || old != nil && old.ReplacedBy == p.Name
		}
		if p.Required && p.Default == "" && !p.Deprecated && !slices.ContainsFunc(params, given) {
			missing = append(missing, p.Name)
		}
	}
	return missing
}

// Nearest returns the known name that name is most likely a slip of, or "".
func Nearest(name string, known []string) string {
	best, bestDistance := "", len(name)/3+2
	for _, k := range known {
		if d := editDistance(name, k); d < bestDistance {
			best, bestDistance = k, d
		}
	}
	return best
}

// editDistance is Levenshtein's.
func editDistance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := diagonal
			if a[i] != b[j] {
				cost++
			}
			diagonal = row[j+1]
			row[j+1] = min(row[j+1]+1, row[j]+1, cost)
		}
	}
	return row[len(b)]
}
