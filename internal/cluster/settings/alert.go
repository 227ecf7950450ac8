package settings

import (
	"cmp"
	"time"
)

// AlertOptions are the meta-attributes of alerts and of their recipients.
var AlertOptions = &Table{}

var (
	alertTimeout    = newSpan(AlertOptions, 30*time.Second, Option{Name: "timeout", Meaning: "How long the delivery of one message may take."})
	alertEnabled    = newFlag(AlertOptions, true, Option{Name: "enabled", Meaning: "Whether messages are sent. While it is false, they are dropped."})
	timestampFormat = newText(AlertOptions, Option{Name: "timestamp-format", Default: "%H:%M:%S.%06N",
		Meaning: "How a script gets the time in `CRM_alert_timestamp`, as a format of date(1)."})
)

// Alert is what the meta-attributes of an alert say.
type Alert struct {
	Enabled         bool
	Timeout         time.Duration
	TimestampFormat string
}

// ReadAlert reads the meta-attributes of an alert.
func ReadAlert(v Values) Alert {
	return Alert{
		Enabled: alertEnabled.of(v), Timeout: cmp.Or(max(alertTimeout.of(v), 0), alertTimeout.otherwise),
		TimestampFormat: cmp.Or(v[timestampFormat.Name], timestampFormat.Default),
	}
}
