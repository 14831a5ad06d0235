package serve

import (
	"reflect"
	"strings"
	"time"

	"github.com/lockstep/lockstep/sim/schedule"
)

// object is a JSON object.
type object map[string]any

// openAPI describes the control API, as OpenAPI 3.1 has it. It is made of the routes and of the
// types that they take and give.
func openAPI() object {
	paths := object{}
	for _, r := range routes() {
		at, _ := paths[r.path].(object)
		if at == nil {
			at = object{}
			paths[r.path] = at
		}
		at[strings.ToLower(r.method)] = r.describe()
	}
	about := "A simulated Kafka cluster while clients use it."
	return object{
		"openapi": "3.1.0",
		"info":    object{"title": "lockstep serve", "version": "1", "description": about},
		"paths":   paths,
	}
}

func (r *route) describe() object {
	o := object{
		"summary": r.doc,
		"responses": object{
			"200":     object{"description": "done", "content": contentOf(r.gives)},
			"default": object{"description": "what went wrong", "content": contentOf(failure{})},
		},
	}
	if r.takes != nil {
		o["requestBody"] = object{"required": true, "content": contentOf(r.takes)}
	}
	var parameters []object
	for _, p := range r.query {
		parameters = append(parameters, object{
			"name": p.name, "in": "query", "description": p.doc, "schema": object{"type": "string"},
		})
	}
	if parameters != nil {
		o["parameters"] = parameters
	}
	return o
}

func contentOf(v any) object {
	if _, isText := v.(string); isText {
		return object{"text/plain": object{"schema": object{"type": "string"}}}
	}
	return object{"application/json": object{"schema": schemaOf(reflect.TypeOf(v))}}
}

func schemaOf(t reflect.Type) object {
	switch {
	case t.Kind() == reflect.Pointer:
		return schemaOf(t.Elem())
	case t == reflect.TypeFor[Duration]():
		return object{"type": "string", "examples": []string{"30s", "168h"}}
	case t == reflect.TypeFor[time.Time]():
		return object{"type": "string", "format": "date-time"}
	}
	switch t.Kind() {
	case reflect.Slice:
		return object{"type": "array", "items": schemaOf(t.Elem())}
	case reflect.Struct:
		return schemaOfFields(t)
	case reflect.Bool:
		return object{"type": "boolean"}
	case reflect.String:
		return object{"type": "string"}
	}
	return object{"type": "integer"}
}

func schemaOfFields(t reflect.Type) object {
	fields, required := object{}, []string{}
	addFields(t, fields, &required)
	return object{"type": "object", "properties": fields, "required": required}
}

// addFields adds those of a struct, and those that it has from another one.
func addFields(t reflect.Type, fields object, required *[]string) {
	for i := range t.NumField() {
		f := t.Field(i)
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		if name == "" {
			addFields(f.Type, fields, required)
			continue
		}
		schema := schemaOf(f.Type)
		if names := values[f.Tag.Get("values")]; names != nil {
			schema["enum"] = names()
		}
		fields[name] = schema
		if options == "" {
			*required = append(*required, name)
		}
	}
}

// values are what a field with the tag values can have.
var values = map[string]func() []string{
	"conditions": conditionNames,
	"kinds": func() (names []string) {
		for _, k := range schedule.Kinds() {
			names = append(names, k.String())
		}
		for _, k := range ClientKinds {
			names = append(names, k[0])
		}
		return names
	},
}
