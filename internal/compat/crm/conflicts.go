package crm

import "slices"

// A tool carries out one command, with one value for each option. Dropping the rest of a command
// line would report a change that was not made, so these checks refuse it.

// oneCommand fails if one of the changes is combined with another change or with a query.
func (c *call) oneCommand(changes []string, queries ...string) error {
	given := c.allGiven(changes...)
	if len(given) == 0 {
		return nil
	}
	if given = append(given, c.allGiven(queries...)...); len(given) > 1 {
		return fail(exitUsage, "--%s and --%s are mutually exclusive", given[0], given[1])
	}
	return nil
}

// oneValue fails if one of the options is repeated with another value.
func (c *call) oneValue(options ...string) error {
	for _, name := range options {
		last := c.flags.Lookup(name).Value
		for _, o := range c.parsed {
			if o.flag == last && o.text != last.String() {
				return fail(exitUsage, "--%s is given as both %q and %q; run the command once for each", name, o.text, last)
			}
		}
	}
	return nil
}

// allGiven returns those of the options that are on the command line.
func (c *call) allGiven(options ...string) []string {
	return slices.DeleteFunc(slices.Clone(options), func(name string) bool { return !c.given(name) })
}
