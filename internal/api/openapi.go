package api

import (
	"cmp"
	"encoding"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"strings"
	"time"
	"unicode"

	"linuxha/client"
)

type object = map[string]any

func (s *server) openAPI(w http.ResponseWriter, _ *http.Request) { answer(w, http.StatusOK, openAPI()) }

// openAPI describes the table of routes and their types as an OpenAPI 3.1 document.
func openAPI() object {
	types, paths := schemas{}, map[string]object{}
	for _, r := range routes() {
		types.of(reflect.TypeOf(r.in))
	}
	for _, schema := range types { // a request may leave out any member
		delete(schema, "required")
	}
	for _, r := range routes() {
		method, path, _ := strings.Cut(r.pattern, " ")
		if paths[path] == nil {
			paths[path] = object{}
		}
		paths[path][strings.ToLower(method)] = r.operation(types)
	}
	return object{
		"openapi":  "3.1.0",
		"info":     object{"title": "Linux-HA", "version": "1", "description": "Every node answers for the whole cluster."},
		"paths":    paths,
		"security": []object{{"token": []string{}}, {"certificate": []string{}}},
		"components": object{"schemas": types, "securitySchemes": object{
			"token": object{"type": "http", "scheme": "bearer"}, "certificate": object{"type": "mutualTLS"},
		}},
	}
}

// Reference is the table of routes as a page of the manual.
func Reference() string {
	var b strings.Builder
	b.WriteString("# Routes of the API\n\nGenerated from the server's table by `go test ./internal/cli -run Reference -update`. [How to use them](api.md).\n\n")
	b.WriteString("| route | minimum role | description |\n|---|---|---|\n")
	for _, r := range routes() {
		fmt.Fprintf(&b, "| `%s` | %s | %s", r.pattern, r.role, r.summary)
		for _, p := range r.query {
			fmt.Fprintf(&b, "<br>`?%s=` %s", p.name, p.meaning)
		}
		b.WriteString(" |\n")
	}
	return b.String()
}

func (route *route) operation(types schemas) object {
	content := func(media string, v any) object {
		return object{cmp.Or(media, "application/json"): object{"schema": types.of(reflect.TypeOf(v))}}
	}
	responses := object{
		"200":     object{"description": "The response", "content": content(route.media, route.out)},
		"default": object{"description": "The reason for the refusal", "content": content("", client.Answer{})},
	}
	if _, is := route.out.(client.Health); is {
		responses["503"] = object{"description": "The answer is no", "content": content("", route.out)}
	}
	parameters := []object{}
	add := func(in string, list ...parameter) {
		for _, p := range list {
			parameters = append(parameters, object{"name": p.name, "in": in, "description": p.meaning, "required": in == "path", "schema": object{"type": "string"}})
		}
	}
	for part := range strings.SplitSeq(route.pattern, "/") {
		if name := strings.Trim(part, "{}"); name != part {
			add("path", parameter{name, "the " + name})
		}
	}
	add("query", route.query...)
	add("header", route.headers...)
	description := "Needs the role " + string(route.role)
	if route.open != "" {
		description += ", or none after `ha access open " + route.open + "`"
	}
	words := strings.FieldsFunc(strings.ToLower(strings.Replace(route.pattern, "/v1", "", 1)), func(r rune) bool { return !unicode.IsLetter(r) })
	op := object{"operationId": strings.Join(words, "_"), "summary": route.summary, "description": description + ".", "x-role": route.role, "parameters": parameters, "responses": responses}
	if route.in != nil {
		op["requestBody"] = object{"required": true, "content": content("", route.in)}
	}
	return op
}

// schemaName is a type's name in Go, with the package that it had when the API was released:
// generated clients name their types after it.
func schemaName(t reflect.Type) string {
	released := map[string]string{"client": "api", "report": "readiness", "finding": "config", "request": "event"}
	pkg, name, _ := strings.Cut(t.String(), ".")
	return cmp.Or(released[pkg], pkg) + "." + name
}

// enums lists the values of the string types that clients branch on. Reflection cannot find constants.
func enums() map[reflect.Type][]string {
	return map[reflect.Type][]string{
		reflect.TypeFor[client.Level]():           {"ok", "degraded", "failing", "unknown"},
		reflect.TypeFor[client.ServiceState]():    {"up", "degraded", "down", "stopped", "stopping", "unknown"},
		reflect.TypeFor[client.DatabaseState]():   {"serving", "waiting", "creating", "promoting", "blocked", "stopped", "unknown"},
		reflect.TypeFor[client.TiebreakerState](): {"ready", "taken", "unreachable", "invalid", "unknown", "inactive", "unused"},
		reflect.TypeFor[client.CopyState](): {
			"primary", "streaming", "connecting", "revoked", "sealed", "starting", "creating", "restoring", "superseded", "rewinding", "rebuilding",
			"empty", "unusable", "full", "stopped", "offline", "unknown",
		},
	}
}

// schemas are the JSON schemas of named structs, by schemaName.
type schemas map[string]object

// of returns the schema of what encoding/json makes of a type.
func (s schemas) of(t reflect.Type) object {
	switch {
	case t == nil:
		return object{}
	case t.Kind() == reflect.Pointer:
		return s.of(t.Elem())
	case t == reflect.TypeFor[time.Time]():
		return object{"type": "string", "format": "date-time"}
	case t == reflect.TypeFor[time.Duration]():
		return object{"type": "integer", "format": "int64", "description": "nanoseconds"}
	case t.Kind() == reflect.Interface, t.Implements(reflect.TypeFor[json.Marshaler]()):
		return object{}
	case t == reflect.TypeFor[[]byte](), t.Implements(reflect.TypeFor[encoding.TextMarshaler]()):
		return object{"type": "string"}
	}
	switch t.Kind() {
	case reflect.String:
		if values := enums()[t]; values != nil {
			return object{"type": "string", "enum": values}
		}
		return object{"type": "string"}
	case reflect.Bool:
		return object{"type": "boolean"}
	case reflect.Float32, reflect.Float64:
		return object{"type": "number"}
	case reflect.Slice, reflect.Array:
		return object{"type": "array", "items": s.of(t.Elem())}
	case reflect.Map:
		return object{"type": "object", "additionalProperties": s.of(t.Elem())}
	case reflect.Struct:
		if t.Name() == "" {
			return object{"type": "object", "properties": s.properties(t)}
		}
		if name := schemaName(t); s[name] == nil {
			s[name] = object{"type": "object"} // before its members, which may be of this type
			s[name]["properties"] = s.properties(t)
			if names := alwaysSent(t); len(names) > 0 {
				s[name]["required"] = names
			}
		}
		return object{"$ref": "#/components/schemas/" + schemaName(t)}
	}
	return object{"type": "integer", "format": "int64"}
}

func (s schemas) properties(t reflect.Type) object {
	out := object{}
	for f := range t.Fields() {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch kind := f.Type.Kind(); {
		case f.Anonymous && name == "" && kind == reflect.Struct:
			maps.Copy(out, s.properties(f.Type))
		case !f.IsExported() || name == "-":
		case options == "" && (kind == reflect.Pointer || kind == reflect.Slice || kind == reflect.Map):
			out[cmp.Or(name, f.Name)] = object{"anyOf": []object{s.of(f.Type), {"type": "null"}}}
		default:
			out[cmp.Or(name, f.Name)] = s.of(f.Type)
		}
	}
	return out
}

// alwaysSent lists the struct's own members that encoding/json never omits.
func alwaysSent(t reflect.Type) (names []string) {
	if reflect.PointerTo(t).Implements(reflect.TypeFor[json.Marshaler]()) {
		return nil
	}
	for f := range t.Fields() {
		if name, options, _ := strings.Cut(f.Tag.Get("json"), ","); f.IsExported() && !f.Anonymous && name != "-" && options == "" {
			names = append(names, cmp.Or(name, f.Name))
		}
	}
	return names
}
