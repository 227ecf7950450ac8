package cluster

import "encoding/json"

// reportCodec converts between a report's values and the text of an attribute. A value that is
// encoded as "" is not stored.
type reportCodec[T any] struct {
	encode func(T) string
	decode func(string) T
}

var textCodec = reportCodec[string]{
	encode: func(text string) string { return text },
	decode: func(text string) string { return text },
}

var flagCodec = reportCodec[bool]{
	encode: func(set bool) string {
		if set {
			return "true"
		}
		return ""
	},
	decode: func(text string) bool { return text != "" },
}

// flagsFor returns the values that set a flag for each key.
func flagsFor(keys []string) map[string]bool {
	flags := map[string]bool{}
	for _, key := range keys {
		flags[key] = true
	}
	return flags
}

func jsonCodec[T any]() reportCodec[T] {
	return reportCodec[T]{
		encode: func(value T) string {
			text, _ := json.Marshal(value) // plain data never fails
			return string(text)
		},
		decode: func(text string) T {
			var value, zero T
			if json.Unmarshal([]byte(text), &value) != nil {
				return zero
			}
			return value
		},
	}
}

// JSONReport reads and writes the text of a report as JSON, for a type that a higher layer declares.
func JSONReport[T any](r NodeReport[string]) NodeReport[T] {
	return NodeReport[T]{r.reportKind, jsonCodec[T]()}
}
