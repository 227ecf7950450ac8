package bulletin

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"linuxha/internal/cluster"
	"linuxha/internal/core/event"
)

func online(n int) (members []cluster.Member) {
	for i := range n {
		members = append(members, cluster.Member{Name: fmt.Sprint("n", i), State: cluster.NodeOnline})
	}
	return members
}

func stop(node, name string) []event.Ending {
	return []event.Ending{{Node: node, Name: name, Action: "stop"}}
}

func TestABulletinHasTheNewestWordOfEachMemberThatIsUp(t *testing.T) {
	var b Board
	members := online(4)
	members[3].State = cluster.NodeLost
	for _, m := range members {
		b.Note(m.Name, stop(m.Name, "db"))
	}
	b.Note("n0", nil)
	b.Note("n1", stop("n1", "web"))
	b.Note("stranger", stop("stranger", "db"))
	if got, want := b.Issue(members, nil, nil).Endings, slices.Concat(stop("n1", "web"), stop("n2", "db")); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestTheNextLeaderContinuesFromTheLastBulletin(t *testing.T) {
	var b Board
	b.Note("n0", stop("n0", "from an earlier term"))
	news := event.Bulletin{Endings: slices.Concat(stop("n1", "db"), stop("n1", "web"))}
	if !b.Take(news) || b.Take(news) {
		t.Error("only the first copy is a change")
	}
	if got := b.Issue(online(2), nil, nil).Endings; !slices.Equal(got, news.Endings) {
		t.Errorf("got %v", got)
	}
	if !b.Take(event.Bulletin{}) || b.Current().Endings != nil {
		t.Errorf("an empty bulletin leaves %v", b.Current())
	}
}

func TestABulletinOfALargeClusterIsShort(t *testing.T) {
	var b Board
	members := online(1000)
	for _, m := range members {
		b.Note(m.Name, stop(m.Name, "db"))
	}
	if got := b.Issue(members, make([]cluster.Incarnation, 500), nil); len(got.Endings) != 16 || len(got.Silent) != 16 {
		t.Errorf("%d endings, %d silent members", len(got.Endings), len(got.Silent))
	}
}

func TestALateRequestReplacesNoNewerOne(t *testing.T) {
	var b Board
	say := func(counter uint64, sentAt time.Duration, name string) {
		request := &event.LeaseMessage{SentAt: sentAt, Bulletin: event.Bulletin{Endings: stop("n0", name)}}
		b.NoteRequest(cluster.Incarnation{Node: "n0", Counter: counter}, request)
	}
	say(1, 9*time.Second, "newer")
	say(1, 8*time.Second, "late")
	if got := b.Issue(online(1), nil, nil).Endings; !slices.Equal(got, stop("n0", "newer")) {
		t.Errorf("after a late request: %v", got)
	}
	say(2, time.Second, "after a boot")
	if got := b.Issue(online(1), nil, nil).Endings; !slices.Equal(got, stop("n0", "after a boot")) {
		t.Errorf("after a boot: %v", got)
	}
}
