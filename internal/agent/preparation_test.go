package agent

import (
	"slices"
	"testing"
)

func TestAPreparationIsAnnouncedAndCountedOnce(t *testing.T) {
	r := &Runner{preparations: newPreparations()}
	r.preparations.run("db", func() {
		<-r.PreparingChanged()
		if got := r.Preparing(); !slices.Equal(got, []string{"db"}) {
			t.Errorf("during the work, %v prepare", got)
		}
	})
	<-r.PreparingChanged()
	if got := r.Preparing(); len(got) > 0 {
		t.Errorf("after the work, %v prepare", got)
	}
	if first, second := r.preparations.takeTime("db"), r.preparations.takeTime("db"); first == 0 || second != 0 {
		t.Errorf("the time is %v, and then %v", first, second)
	}
}
