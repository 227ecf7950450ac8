package health

import (
	"strings"

	"linuxha/client"
)

// This file words the states of services for people, as status does for nodes and copies.

// ServiceLabel returns the state of a service.
func ServiceLabel(x *client.NamedService) client.Label {
	label := client.Label{Word: strings.ReplaceAll(string(x.State), "-", " ")}
	switch {
	case MayBeDown(x.State) || x.NeedsAction:
		label.Level = client.LabelBad
	case x.State == client.StateAtRisk:
		label.Level = client.LabelWarn
	case x.State == client.StateStopped:
		label.Level = client.LabelOff
	default:
		label.Level = client.LabelOK
		if x.Unchecked {
			label.Note = "not verified"
		}
	}
	return label
}

// gravity orders the levels of services, and of the headline.
var gravity = map[client.LabelLevel]int{client.LabelOff: 1, client.LabelWarn: 2, client.LabelBad: 3}

// MoreUrgent sorts the services that need attention first.
func MoreUrgent(a, b *client.NamedService) int {
	return gravity[ServiceLabel(b).Level] - gravity[ServiceLabel(a).Level]
}

// HeadlineLabel sums up a status. Its level is that of the worst service or problem, and its word
// names the worst service.
func HeadlineLabel(s *client.Status) client.Label {
	worst := client.Label{Word: string(s.Level), Level: client.LabelOK}
	for i := range s.NamedServices {
		x := &s.NamedServices[i]
		if label := ServiceLabel(x); gravity[label.Level] > gravity[worst.Level] {
			worst = client.Label{Word: x.Name + " " + label.Word, Level: label.Level}
		}
	}
	worst.Level = worsened(worst.Level, s.Level)
	return worst
}

// worsened returns the level of a label beside problems of some level.
func worsened(level client.LabelLevel, problems client.Level) client.LabelLevel {
	switch {
	case problems == client.LevelFailing:
		return client.LabelBad
	case problems == client.LevelDegraded && level != client.LabelBad:
		return client.LabelWarn
	}
	return level
}

// partLabel returns the state of a top-level resource, whose level is set.
func (f *facts) partLabel(x *client.ServiceStatus) client.Label {
	state := x.State
	// A stateless resource is also unknown if it could only run on a node that is off.
	if state == client.ServiceUnknown && f.isKnownToFail(x) {
		state = client.ServiceDown
	}
	// Without quorum, a node still knows whether its stateless resources work.
	isUnchecked := x.Level == client.LevelUnknown && !x.Stateless
	label := client.Label{Word: string(state), Level: worsened(partLevels[state], x.Level)}
	switch {
	case state == client.ServiceUnknown:
		label.Level = client.LabelUnknown
	case state == client.ServiceUp && isUnchecked:
		label = client.Label{Word: string(client.ServiceUnknown), Level: client.LabelUnknown}
	case state == client.ServiceUp && label.Level != client.LabelOK:
		label.Word = string(x.Level)
	}
	return label
}

var partLevels = map[client.ServiceState]client.LabelLevel{
	client.ServiceUp:       client.LabelOK,
	client.ServiceDegraded: client.LabelWarn,
	client.ServiceDown:     client.LabelBad,
	client.ServiceStopped:  client.LabelOff,
	client.ServiceStopping: client.LabelBusy,
}

// addLabels labels the services and the headline of a status that is complete otherwise.
func (f *facts) addLabels(s *client.Status) {
	for i := range s.Services {
		s.Services[i].Label = f.partLabel(&s.Services[i])
	}
	for i := range s.NamedServices {
		s.NamedServices[i].Label = ServiceLabel(&s.NamedServices[i])
	}
	s.Label = HeadlineLabel(s)
}
