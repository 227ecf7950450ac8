package api

import (
	"encoding/json"
	"net/http"
	"reflect"

	"linuxha/internal/cluster"
)

// discreet is the way to a caller who is no admin. Whatever is answered by it loses its
// secrets, so that no route has to think of that.
type discreet struct{ http.ResponseWriter }

func (d discreet) Unwrap() http.ResponseWriter { return d.ResponseWriter }

// encodeFor returns the JSON of what the caller behind w may see of v.
func encodeFor(w http.ResponseWriter, v any) ([]byte, error) {
	if _, is := w.(discreet); is {
		v = concealed(v)
	}
	return json.Marshal(v)
}

// concealed returns a copy of v without secrets, and without the digests against which
// guesses of them could be tried. It is fit for showing only.
func concealed[T any](v T) T {
	lent := map[string]bool{} // ids of pairs whose value is used under another name
	v = copyOf(v, func(part any) {
		if p, is := part.(*cluster.NVPair); is && p.Ref != "" && cluster.MayBeSecret(*p) {
			lent[p.Ref] = true
		}
		conceal(part)
	})
	if len(lent) == 0 {
		return v
	}
	return copyOf(v, func(part any) {
		if p, is := part.(*cluster.NVPair); is && lent[p.ID] {
			hide(&p.Value)
		}
	})
}

// conceal takes the secrets out of one part of an answer.
func conceal(part any) {
	switch x := part.(type) {
	case *cluster.NVPair:
		if cluster.MayBeSecret(*x) {
			hide(&x.Value)
		}
	case *cluster.Recipient:
		hide(&x.Value)
	case *AlertRecipient:
		hide(&x.Recipient)
	case *cluster.BundleSpec:
		hide(&x.RunCommand, x.Options)
	case *cluster.Action:
		x.Params, x.Meta, x.OpDigest, x.RestartDigest = nil, nil, "", ""
	case *cluster.HistoryEntry:
		x.OpDigest, x.RestartDigest, x.SecureDigest = "", "", ""
	case *cluster.DeviceState:
		x.Digest = ""
	case *cluster.Event:
		delete(x.Details, cluster.Belied)
	case *cluster.State:
		x.Tokens, x.Access = nil, cluster.Access{}
	}
}

func hide(texts ...*string) {
	for _, text := range texts {
		if text != nil && *text != "" {
			*text = cluster.HiddenValue
		}
	}
}

// copyOf copies all that JSON would show of v, and hands a pointer to each struct in the
// copy to change, the innermost first.
func copyOf[T any](v T, change func(part any)) T {
	detach(reflect.ValueOf(&v).Elem(), change)
	return v
}

// detach replaces all that v refers to by copies.
func detach(v reflect.Value, change func(any)) {
	copied := func(old reflect.Value) reflect.Value {
		fresh := reflect.New(old.Type()).Elem()
		fresh.Set(old)
		detach(fresh, change)
		return fresh
	}
	if !v.CanSet() || v.IsZero() {
		return
	}
	switch v.Kind() {
	case reflect.Pointer:
		v.Set(copied(v.Elem()).Addr())
	case reflect.Interface:
		v.Set(copied(v.Elem()))
	case reflect.Slice:
		v.Set(reflect.AppendSlice(reflect.MakeSlice(v.Type(), 0, v.Len()), v))
		for i := range v.Len() {
			detach(v.Index(i), change)
		}
	case reflect.Map:
		fresh := reflect.MakeMap(v.Type())
		for key, value := range v.Seq2() {
			fresh.SetMapIndex(key, copied(value))
		}
		v.Set(fresh)
	case reflect.Struct:
		for i := range v.NumField() {
			detach(v.Field(i), change)
		}
		change(v.Addr().Interface())
	}
}
