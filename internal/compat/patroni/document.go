package patroni

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// File is a patroni.yml, or the output of 'patronictl show-config'.
type File struct {
	Name, Text string
	Node       string // the node's name in the cluster; "" is Patroni's name for it
}

// Recognizes reports whether a text looks like a File.
func Recognizes(text string) bool {
	return regexp.MustCompile(`(?m)^(scope|postgresql|bootstrap|restapi|loop_wait|retry_timeout|synchronous_mode):(\s|$)|^ +(data_dir|loop_wait): |\A\s*\{(?s:.*)"(postgresql|loop_wait)":`).MatchString(text)
}

// section is a map in a File. Reading a value removes it, and a map that is opened is replaced by its
// section, so that reportUnread finds the rest at any depth.
type section struct {
	file, path string
	values     map[string]any
	mistakes   *[]error
}

func parse(f File, mistakes *[]error) (section, error) {
	values, err := readYAML(f.Text)
	s := section{file: f.Name, values: values, mistakes: mistakes}
	if err != nil {
		return s, fmt.Errorf("%s %w", f.Name, err)
	}
	if !Recognizes(f.Text) {
		return s, fmt.Errorf("%s is not a configuration of Patroni", f.Name)
	}
	return s, nil
}

func (s section) at(key string) string { return s.file + ": " + s.path + shown(key) }

// shown cuts a key at its first unusual character: after a typing error, the value may follow.
func shown(key string) string {
	const longest = 128
	rest := strings.TrimLeft(key, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-")
	return key[:min(len(key)-len(rest), longest)]
}

func (s section) mistake(key, want string) {
	*s.mistakes = append(*s.mistakes, fmt.Errorf("%s must be %s", s.at(key), want))
}

func (s section) keys() []string { return slices.Sorted(maps.Keys(s.values)) }

func (s section) has(key string) bool { return s.values[key] != nil }

func (s section) take(key string) any {
	value := s.values[key]
	delete(s.values, key)
	return value
}

func (s section) section(key string) section {
	value := s.take(key)
	values, ok := value.(map[string]any)
	if !ok && value != nil {
		s.mistake(key, "a map with names as keys")
	}
	inner := section{file: s.file, path: s.path + shown(key) + ".", values: values, mistakes: s.mistakes}
	if ok {
		s.values[key] = inner
	}
	return inner
}

// drop removes some keys, which are separated by spaces.
func (s section) drop(keys string) {
	for key := range strings.FieldsSeq(keys) {
		delete(s.values, key)
	}
}

// text returns a single value as PostgreSQL spells it, or "".
func (s section) text(key string) string {
	switch value := s.take(key).(type) {
	case nil:
	case string:
		return strings.TrimRight(value, "\n")
	case bool:
		if value {
			return "on"
		}
		return "off"
	case float64:
		return strconv.FormatFloat(value, 'f', -1, 64)
	case int, int64, uint64:
		return fmt.Sprint(value)
	default:
		s.mistake(key, "a text or a number")
	}
	return ""
}

func isOn(text string) bool {
	return slices.Contains([]string{"on", "true", "yes", "1"}, strings.ToLower(text))
}

func isOff(text string) bool {
	return slices.Contains([]string{"off", "false", "no", "0"}, strings.ToLower(text))
}

func (s section) flag(key string) bool {
	text := s.text(key)
	if text != "" && !isOn(text) && !isOff(text) {
		s.mistake(key, "true or false")
	}
	return isOn(text)
}

func (s section) list(key string) (items []string) {
	switch value := s.take(key).(type) {
	case nil:
	case []any:
		for _, item := range value {
			text, ok := item.(string)
			if !ok && item != nil {
				s.mistake(key, "a list of texts")
			}
			items = append(items, strings.Split(text, "\n")...)
		}
	default:
		s.mistake(key, "a list")
	}
	return items
}

// endpoint reads "HOSTS[:PORT]".
func (s section) endpoint(key string) (hosts, port string) {
	text := s.text(key)
	i := strings.LastIndexByte(text, ':')
	if i < 0 || strings.HasSuffix(text, "]") {
		return text, ""
	}
	if n, err := strconv.ParseUint(text[i+1:], 10, 16); err != nil || n == 0 {
		s.mistake(key, "ADDRESS:PORT")
	}
	return text[:i], text[i+1:]
}

// first returns the section whose value for a key is in force, and removes the other's. Even an empty
// local value overrides the shared one.
func first(key string, local, shared section) section {
	if _, overrides := local.values[key]; !overrides {
		return shared
	}
	shared.take(key)
	return local
}
