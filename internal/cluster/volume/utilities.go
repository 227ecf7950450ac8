package volume

import (
	"slices"
	"strings"
)

// TestedUtilities is the release of drbd-utils with which volumes are tested.
const TestedUtilities = "9.22"

// faultyUtilities have a drbdmeta that can skip the last extent of the activity log.
var faultyUtilities = []string{"9.33", "9.34", "9.35"}

// UtilitiesFault is what those releases do to a volume.
const UtilitiesFault = "can leave the copies different after a crash of the primary"

// UtilitiesAreTested reports whether a version of drbd-utils, such as 9.22.0, is of the tested release.
func UtilitiesAreTested(version string) bool { return isOfRelease(version, TestedUtilities) }

// UtilitiesAreFaulty reports whether a version has UtilitiesFault.
func UtilitiesAreFaulty(version string) bool {
	return slices.ContainsFunc(faultyUtilities, func(release string) bool { return isOfRelease(version, release) })
}

func isOfRelease(version, release string) bool { return strings.HasPrefix(version, release+".") }
