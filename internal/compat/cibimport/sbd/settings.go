package sbd

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"linuxha/internal/cluster/settings"
	"linuxha/internal/config"
)

// Settings is what sbd's settings file specifies. The zero value stands for a missing file.
type Settings struct {
	file       string
	disks      []string
	watchdog   string        // the device; "": sbd's default
	noWatchdog bool          // sbd runs without one
	timeout    time.Duration // of the watchdog; 0: not set
	ioTimeout  time.Duration // 0: not set
	remarks    []config.Remark
}

// harmlessVariables tune sbd's own processes, and its start together with Pacemaker.
const harmlessVariables = "SBD_PACEMAKER SBD_DELAY_START SBD_SYNC_RESOURCE_STARTUP SBD_MOVE_TO_ROOT_CGROUP SBD_PIDFILE"

// The letters of sbd's command line.
const (
	optionsWithValue = "dwnpIFtSsCr12345"
	harmlessOptions  = "vDPcRnpFts2345"
)

// ParseSettings reads /etc/sysconfig/sbd or /etc/default/sbd. Its errors name the file.
func ParseSettings(file, text string) (*Settings, error) {
	assignments, err := parseAssignments(file, text)
	if err != nil {
		return nil, err
	}
	if !strings.Contains(text, "SBD_") {
		return nil, fmt.Errorf("%s has no SBD_ variable; use a copy of /etc/sysconfig/sbd or /etc/default/sbd", file)
	}
	// The command line overrides the variables.
	if i := slices.IndexFunc(assignments, func(a assignment) bool { return a.name == "SBD_OPTS" }); i >= 0 {
		options := assignments[i]
		assignments = append(slices.Delete(assignments, i, i+1), options)
	}
	s := &Settings{file: file}
	for _, a := range assignments {
		if err := s.assign(a); err != nil {
			return nil, fmt.Errorf("%s: %s: %w", a.at, a.name, err)
		}
	}
	return s, nil
}

func (s *Settings) assign(a assignment) (err error) {
	if a.value == "" || slices.Contains(strings.Fields(harmlessVariables), a.name) {
		return nil
	}
	switch a.name {
	case "SBD_DEVICE":
		s.disks, err = addDisks(s.disks, a.value)
	case "SBD_WATCHDOG_DEV":
		err = s.setWatchdog(a.value)
	case "SBD_WATCHDOG":
		s.noWatchdog = !settings.IsTrue(a.value)
	case "SBD_WATCHDOG_TIMEOUT":
		s.timeout, err = seconds(a.value)
	case "SBD_STARTMODE":
		s.startMode(a.at, a.value)
	case "SBD_TIMEOUT_ACTION":
		s.timeoutAction(a.at, a.value)
	case "SBD_OPTS":
		err = s.options(a.at, strings.Fields(a.value))
	default:
		s.leftOut(a.at, "%s is not a known setting of sbd", a.name)
	}
	return err
}

// options reads sbd's command line as getopt does.
func (s *Settings) options(at string, words []string) error {
	toggles := 0
	for len(words) > 0 {
		letters, isOption := strings.CutPrefix(words[0], "-")
		if !isOption || letters == "" || letters[0] == '-' {
			return fmt.Errorf("%.60q is not an option of sbd", words[0])
		}
		words = words[1:]
		for letters != "" {
			letter, value := letters[0], ""
			letters = letters[1:]
			if strings.IndexByte(optionsWithValue, letter) >= 0 {
				if value, letters = letters, ""; value == "" && len(words) == 0 {
					return fmt.Errorf("-%c needs a value", letter)
				} else if value == "" {
					value, words = words[0], words[1:]
				}
			}
			if letter == 'W' { // once enables the watchdog, twice disables it
				toggles++
				s.noWatchdog = toggles%2 == 0
			} else if err := s.option(at, letter, value); err != nil {
				return fmt.Errorf("-%c: %w", letter, err)
			}
		}
	}
	return nil
}

func (s *Settings) option(at string, letter byte, value string) (err error) {
	switch letter {
	case 'd':
		s.disks, err = addDisks(s.disks, value)
	case 'w':
		err = s.setWatchdog(value)
	case '1':
		s.timeout, err = seconds(value)
	case 'I':
		s.ioTimeout, err = seconds(value)
	case 'S':
		s.startMode(at, value)
	case 'r':
		s.timeoutAction(at, value)
	default:
		if strings.IndexByte(harmlessOptions, letter) < 0 {
			s.leftOut(at, "sbd's option -%c has no counterpart", letter)
		}
	}
	return err
}

func (s *Settings) setWatchdog(device string) error {
	s.watchdog = device
	return checkDevice(device)
}

func (s *Settings) startMode(at, mode string) {
	if mode != "always" && mode != "0" {
		s.leftOut(at, "sbd's start mode %.20q: a fenced node rejoins when it has booted; to prevent that, disable the unit ha and start it manually", mode)
	}
}

func (s *Settings) timeoutAction(at, actions string) {
	for action := range strings.SplitSeq(actions, ",") {
		if action = strings.TrimSpace(action); !slices.Contains([]string{"flush", "noflush", "reboot", ""}, action) {
			s.leftOut(at, "sbd's timeout action %.20q: %s", action, onlyResets)
		}
	}
}

func (s *Settings) leftOut(at, format string, args ...any) {
	s.remarks = append(s.remarks, config.Remark{Kind: config.LeftOut, At: at, Text: fmt.Sprintf(format, args...)})
}

// addDisks appends the new disks of a list. sbd separates them by semicolons, fence_sbd by commas.
func addDisks(disks []string, list string) ([]string, error) {
	for _, disk := range strings.FieldsFunc(list, func(c rune) bool { return c == ';' || c == ',' || unicode.IsSpace(c) }) {
		if err := checkDevice(disk); err != nil {
			return nil, err
		}
		if disk = path.Clean(disk); !slices.Contains(disks, disk) {
			disks = append(disks, disk)
		}
	}
	return disks, nil
}

func checkDevice(device string) error {
	switch {
	case strings.ContainsAny(device, "$`"):
		return errors.New("variables and commands are not expanded; write the path itself")
	case !path.IsAbs(device) || strings.ContainsFunc(device, func(c rune) bool { return c <= ' ' || c > '~' }):
		return fmt.Errorf("%+.80q is not the absolute path of a device", device)
	}
	return nil
}

// seconds reads a timeout. To sbd, 0 is the same as none.
func seconds(text string) (time.Duration, error) {
	n, err := strconv.ParseUint(strings.TrimSuffix(text, "s"), 10, 16)
	if err != nil {
		return 0, fmt.Errorf("%.20q is not a whole number of seconds", text)
	}
	return time.Duration(n) * time.Second, nil
}
