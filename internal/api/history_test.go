package api

import (
	"testing"

	"linuxha/client"
)

type withHistory struct{ *guarded }

func (withHistory) History() ([]client.Former, error) {
	return []client.Former{{Change: "configuration changed by anna: site.hcl"}}, nil
}

func TestTheHistoryNamesAuthorAndNote(t *testing.T) {
	admin := client.NewRemoteClient(client.Remote{Transport: inProcess{NewHandler(withHistory{newGuarded(t)})}})
	if kept, err := admin.History(t.Context()); err != nil || kept[0].By != "anna" || kept[0].Note != "site.hcl" {
		t.Errorf("%+v, %v", kept, err)
	}
}
