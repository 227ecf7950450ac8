package client

// Label is a state as people are to read it. Every front end shows the same words, and only chooses
// the colour or symbol for the level. The words may change, so a program reads the state beside it.
// Daemons up to version 0.8 send no labels.
type Label struct {
	Word  string     `json:"word"`
	Note  string     `json:"note,omitempty"` // qualifies the word, and is shown after it in parentheses
	Level LabelLevel `json:"level"`
}

// String returns the word with its note.
func (l Label) String() string {
	if l.Note == "" {
		return l.Word
	}
	return l.Word + " (" + l.Note + ")"
}

// LabelLevel is how much attention a state needs.
type LabelLevel string

const (
	LabelOK      LabelLevel = "ok"
	LabelOff     LabelLevel = "off"  // stopped, or out of service
	LabelBusy    LabelLevel = "busy" // on its way to another state
	LabelWarn    LabelLevel = "warn"
	LabelBad     LabelLevel = "bad"
	LabelUnknown LabelLevel = "unknown" // the answering node cannot tell
)
