package serve

import (
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

// asked is a cluster's control API with what it has answered.
type asked struct {
	t      *testing.T
	url    string
	status int
	body   string
}

func control(t *testing.T, s *Server) *asked {
	t.Helper()
	api := httptest.NewServer(s.Control())
	t.Cleanup(api.Close)
	return &asked{t: t, url: api.URL}
}

func (a *asked) ask(method, path, body string) {
	a.t.Helper()
	req, err := http.NewRequestWithContext(a.t.Context(), method, a.url+path, strings.NewReader(body))
	if err != nil {
		a.t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		a.t.Fatal(err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		a.t.Fatal(err)
	}
	a.status, a.body = resp.StatusCode, string(text)
}

// filled is a value of a type in which nothing is empty.
func filled(t reflect.Type) reflect.Value {
	v := reflect.New(t).Elem()
	switch {
	case t == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(time.Unix(1, 0)))
	case t.Kind() == reflect.Pointer:
		v.Set(filled(t.Elem()).Addr())
	case t.Kind() == reflect.Slice:
		v.Set(reflect.Append(v, filled(t.Elem())))
	case t.Kind() == reflect.Struct:
		for i := range t.NumField() {
			v.Field(i).Set(filled(t.Field(i).Type))
		}
	case t.Kind() == reflect.String:
		v.SetString("x")
	case t.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.CanInt():
		v.SetInt(1)
	}
	return v
}

// namesIn are the names of a value's fields, and of those in them.
func namesIn(prefix string, value any, names map[string]bool) {
	switch v := value.(type) {
	case []any:
		for _, one := range v {
			namesIn(prefix+"[]", one, names)
		}
	case map[string]any:
		for name, one := range v {
			names[prefix+"."+name] = true
			namesIn(prefix+"."+name, one, names)
		}
	}
}

// describedIn are the same names as a schema has them.
func describedIn(prefix string, schema object, names map[string]bool) {
	if items, ok := schema["items"].(object); ok {
		describedIn(prefix+"[]", items, names)
	}
	if fields, ok := schema["properties"].(object); ok {
		for name, one := range fields {
			names[prefix+"."+name] = true
			describedIn(prefix+"."+name, one.(object), names)
		}
	}
}

func TestOpenAPIHasEachField(t *testing.T) {
	for _, r := range routes() {
		for _, v := range []any{r.takes, r.gives} {
			if _, isText := v.(string); isText || v == nil {
				continue
			}
			text, err := json.Marshal(filled(reflect.TypeOf(v)).Interface())
			if err != nil {
				t.Fatal(err)
			}
			var sent any
			if err := json.Unmarshal(text, &sent); err != nil {
				t.Fatal(err)
			}
			has, described := map[string]bool{}, map[string]bool{}
			namesIn("", sent, has)
			describedIn("", schemaOf(reflect.TypeOf(v)), described)
			if !maps.Equal(has, described) {
				t.Errorf("%s %s has %v, and described are %v", r.method, r.path,
					slices.Sorted(maps.Keys(has)), slices.Sorted(maps.Keys(described)))
			}
		}
	}
}

// Whoever reads the answer of a refused request finds the error where the description says.
func TestRefusedRequestsSayWhyInJSON(t *testing.T) {
	a := control(t, startWith(t, 0))
	for _, c := range []struct {
		method, path, body string
		status             int
		says               string
	}{
		{"GET", "/nothing", "", 404, "there is no /nothing"},
		{"POST", "/state", "", 405, "/state takes GET, not POST"},
		{"PUT", "/faults", "", 405, "/faults takes POST and DELETE, not PUT"},
		{"DELETE", "/faults?off=n2", "", 400, "has no parameter off"},
		{"POST", "/faults", "", 400, "it is empty"},
		{"POST", "/faults", `{"kind":"kill","target":"n1"} {}`, 400, "text follows the JSON value"},
		{"POST", "/time", `{"jump":"7d"}`, 400, `"7d" is not a duration such as 30s or 168h`},
		{"POST", "/wait", `{"for":"leader","node":"n9","timeout":"1s"}`, 400, `no node "n9"; there are n1, n2, n3`},
		{"POST", "/wait", `{"for":"well","group":"g"}`, 400, "well takes no group"},
		{"POST", "/wait", `{"for":"group","group":"g","count":-1}`, 400, "negative"},
	} {
		a.ask(c.method, c.path, c.body)
		var failed failure
		if err := json.Unmarshal([]byte(a.body), &failed); err != nil || a.status != c.status ||
			!strings.Contains(failed.Error, c.says) {
			t.Errorf("%s %s %s: %d %s", c.method, c.path, c.body, a.status, a.body)
		}
	}
	if a.ask("DELETE", "/faults", ""); a.status != 200 || a.body != "[]\n" {
		t.Errorf("healed nothing: %d %s", a.status, a.body)
	}
	if a.ask("POST", "/time", `{"advance":"0s"}`); a.status != 200 {
		t.Errorf("no time: %d %s", a.status, a.body)
	}
}
