package redact

import "reflect"

// Clone copies all that JSON would show of v. It calls change with a pointer to each string and
// each struct in the copy, the innermost first.
func Clone[T any](v T, change func(part any)) T {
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
	case reflect.String:
		change(v.Addr().Interface())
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

// walk calls visit with a pointer to each struct that v reaches through pointers, slices and
// exported fields. It copies nothing.
func walk(v reflect.Value, visit func(part any)) {
	switch v.Kind() {
	case reflect.Pointer:
		walk(v.Elem(), visit)
	case reflect.Slice:
		for i := range v.Len() {
			walk(v.Index(i), visit)
		}
	case reflect.Struct:
		if !v.CanSet() { // not exported
			return
		}
		visit(v.Addr().Interface())
		for i := range v.NumField() {
			walk(v.Field(i), visit)
		}
	}
}
