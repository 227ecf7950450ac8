package compose

import (
	"testing"

	"linuxha/internal/cluster"
)

func TestAServiceStartsWithTheImageThatLastServed(t *testing.T) {
	const text = `{"name":"shop","services":{"db":{"image":"db:1"},"web":{"command":["$$HOME"],"image":"app:latest","shm_size":68719476736}}}`
	d, err := parseDefinition([]byte(text), false)
	if err != nil {
		t.Fatal(err)
	}
	record := cluster.ProjectRecord{Images: []cluster.ProjectImage{
		{Service: "db", Name: "db:1"}, {Service: "web", Name: "app:3"}, {Service: "removed", Name: "app:3"},
	}}
	const want = `{"name":"shop","services":{"db":{"image":"db:1"},"web":{"command":["$$HOME"],"image":"app:3","shm_size":68719476736}}}`
	if got, err := d.withImages(renamedImages("shop", d, record)); string(got) != want {
		t.Errorf("got %s (%v)\nwant %s", got, err, want)
	}
	record.Accepted = true
	if renamed := renamedImages("shop", d, record); renamed != nil {
		t.Errorf("an accepted change keeps %v", renamed)
	}
}
