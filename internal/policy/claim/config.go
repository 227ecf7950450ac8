package claim

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/cluster/settings"
)

// Elsewhere is the exit code by which verify reports that the address is not delivered to this node.
// It is not 1, which a tool also returns if it cannot reach the provider.
const Elsewhere = 10

// Config is what the parameters of a virtual IP specify.
type Config struct {
	Address       string // without a prefix length; "" if the hosts have none
	Claim, Verify string // command lines
	Timeout       time.Duration
	Interval      time.Duration // of verify on the holder
}

// Parse returns the zero Config for parameters without claim. With an error, it names the bad one.
func Parse(params []cluster.NVPair) (c Config, bad string, err error) {
	values := map[string]string{}
	for _, p := range params {
		values[p.Name] = p.Value
	}
	if values[cluster.ClaimParam] == "" {
		for _, name := range cluster.ClaimParams {
			if values[name] != "" {
				return c, name, errors.New("it has no effect without claim")
			}
		}
		return c, "", nil
	}
	c.Claim, c.Verify = values[cluster.ClaimParam], values["verify"]
	c.Address, _, _ = strings.Cut(values["address"], "/")
	for _, name := range []string{cluster.ClaimParam, "verify"} {
		if words, err := settings.Words(values[name]); err != nil || values[name] != "" && (len(words) == 0 || words[0] == "") {
			return Config{}, name, errors.New("it must be a program and its arguments, with matching quotes")
		}
	}
	if c.Verify == "" && values["verify_interval"] != "" {
		return Config{}, "verify_interval", errors.New("it has no effect without verify")
	}
	if c.Timeout, err = duration(cmp.Or(values["claim_timeout"], "30s")); err != nil {
		return Config{}, "claim_timeout", err
	}
	if c.Interval, err = duration(cmp.Or(values["verify_interval"], "10s")); err != nil {
		return Config{}, "verify_interval", err
	}
	return c, "", nil
}

func duration(text string) (time.Duration, error) {
	d, err := settings.ParseSeconds(text)
	if err != nil || d < time.Second || d > 10*time.Minute {
		return 0, fmt.Errorf("%q is not a time from 1s to 10m", text)
	}
	return d, nil
}
