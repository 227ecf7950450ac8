package crm

import "strings"

// crmMaster is crm_attribute for the promotion score of a resource: of the one whose
// agent calls, or of the one that -r names. Unless told otherwise the score is permanent.
func crmMaster(c *call) error {
	resource := c.getenv("OCF_RESOURCE_INSTANCE")
	var others []string
	for i := 0; i < len(c.args); i++ {
		arg := c.args[i]
		switch long, isLong := strings.CutPrefix(arg, "--resource="); {
		case isLong:
			resource = long
		case (arg == "-r" || arg == "--resource") && i+1 < len(c.args):
			i++
			resource = c.args[i]
		default:
			others = append(others, arg)
		}
	}
	if resource == "" {
		return fail(exitError, "No resource specified")
	}
	c.args = append([]string{"--name", "master-" + resource, "--lifetime", "forever"}, others...)
	return crmAttribute(c)
}
