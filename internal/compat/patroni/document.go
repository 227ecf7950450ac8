package patroni

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// maxSize bounds the time that the YAML library needs, which is quadratic in the keys of a map.
const maxSize = 256 << 10

// File is a patroni.yml, or the output of 'patronictl show-config'.
type File struct {
	Name, Text string
	Node       string // the node's name in the cluster; "" is Patroni's name for it
}

// Recognizes reports whether a text looks like a File.
func Recognizes(text string) bool {
	return regexp.MustCompile(`(?m)^(scope|postgresql|bootstrap|restapi|loop_wait|retry_timeout|synchronous_mode):(\s|$)|^ +(data_dir|loop_wait): |\A\s*\{(?s:.*)"(postgresql|loop_wait)":`).MatchString(text)
}

// section is a map in a File. Reading a key removes it, so that the rest can be reported.
type section struct {
	file, path string
	values     map[string]any
	mistakes   *[]error
}

// parse never passes the library's message on, because that may quote a password.
func parse(f File, mistakes *[]error) (section, error) {
	s := section{file: f.Name, mistakes: mistakes}
	if len(f.Text) > maxSize {
		return s, fmt.Errorf("%s is larger than %d KiB", f.Name, maxSize>>10)
	}
	decoder := yaml.NewDecoder(strings.NewReader(f.Text))
	if err := decoder.Decode(&s.values); err != nil && err != io.EOF {
		line := cmp.Or(regexp.MustCompile(`line \d+`).FindString(err.Error()), "an unknown line")
		return s, fmt.Errorf("%s is not a valid YAML map at %s; check the indentation and quotes, and that no key occurs twice", f.Name, line)
	}
	var next any
	if err := decoder.Decode(&next); next != nil || err != nil && !errors.Is(err, io.EOF) {
		return s, fmt.Errorf("%s has text after its first YAML document; remove that", f.Name)
	}
	if !Recognizes(f.Text) {
		return s, fmt.Errorf("%s is not a configuration of Patroni", f.Name)
	}
	return s, nil
}

// at names a key, up to its first unusual character: after a typing error, the value may follow.
func (s section) at(key string) string {
	return s.file + ": " + s.path + regexp.MustCompile(`^[\w.-]*`).FindString(key)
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
	s.path, s.values = s.path+key+".", values
	return s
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

// first returns the first section that has a key, and removes the key from the others.
func first(key string, sections ...section) section {
	i := max(slices.IndexFunc(sections, func(s section) bool { return s.has(key) }), 0)
	for _, overridden := range sections[i+1:] {
		overridden.take(key)
	}
	return sections[i]
}
