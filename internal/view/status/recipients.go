package status

import (
	"time"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// Recipients describes the destinations of alerts, in their order.
func Recipients(s *cluster.State, now time.Time) []client.AlertRecipient {
	out := []client.AlertRecipient{}
	for _, d := range s.Config.Destinations() {
		delivery := s.Outbox.Delivery(d.ID)
		out = append(out, client.AlertRecipient{
			ID: d.ID, Alert: d.Alert.ID, Agent: d.Alert.Path, Recipient: d.Alert.Shown(d.Recipient.Value), Select: d.Alert.Topics(),
			Enabled: s.Config.At(now).Alert(d).Enabled, Waiting: len(s.Outbox.Waiting(d)), Dropped: delivery.Dropped, Sent: delivery.Sent, Error: delivery.Error,
		})
	}
	return out
}
