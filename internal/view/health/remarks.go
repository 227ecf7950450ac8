package health

import (
	"slices"

	"linuxha/client"
	"linuxha/internal/cluster"
)

// Remarks returns the omissions that are no problems, because no failover depends on them and a site
// may cover them by other means.
func (r *Report) Remarks() (remarks []client.Trouble) {
	f := r.facts
	if len(f.Services) > 0 && !f.hasAlertRecipient() {
		remarks = append(remarks, client.Trouble{
			Level: client.LevelOK, Code: "no-recipient", Text: "No alert has a recipient, so the cluster notifies nobody of an outage.",
			Detail: `Add an alert block with select = ["services"], unless another system monitors the cluster.`, Mend: command("ha config edit"),
		})
	}
	for _, d := range f.Databases {
		if f.lacksArchive(d) {
			name := cluster.ServiceName(f.State, d.ID)
			remarks = append(remarks, client.Trouble{
				Level: client.LevelOK, Code: "no-archive", Object: d.ID, Text: name + " has no WAL archive.",
				Detail: "Replicas repeat a mistaken DELETE at once, so they are no backup. Set archive_command in its settings.", Mend: command("ha config edit"),
			})
		}
	}
	return append(remarks, f.remarksOnVolumes()...)
}

// hasAlertRecipient counts a script without recipients too, because that is called once for each message.
func (f *facts) hasAlertRecipient() bool {
	options := f.State.Config.At(f.Time)
	return slices.ContainsFunc(f.State.Config.Destinations(), func(d cluster.Destination) bool { return options.Alert(d).Enabled })
}

// lacksArchive reports whether the primary of a database has reported that it archives no WAL.
func (f *facts) lacksArchive(d client.Database) bool {
	report, known := f.primaryReport(d)
	return d.State == client.DatabaseServing && known && report.Archive == nil
}
