package audit

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/event"
	"github.com/lockstep/lockstep/core/wire"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// sample is a request and its response in which each array has one element. All bytes, values and
// messages are secrets.
type sample struct {
	env.Change
	texts map[string]reflect.Value // every string, by its path
}

func newSample(key, version, code int16) *sample {
	s := &sample{texts: map[string]reflect.Value{}, Change: env.Change{
		Principal: "User:eve", Host: "10.0.0.7", IsDecidedHere: true, IsFinal: true, HasBegun: true,
		Request: kmsg.RequestForKey(key), Response: kmsg.ResponseForKey(key),
		Partitions: &env.ChangedPartitions{Resets: map[event.Partition]int64{{Topic: "name"}: 1}},
	}}
	s.fill(reflect.ValueOf(s.Request).Elem(), "request", code)
	s.fill(reflect.ValueOf(s.Response).Elem(), "response", code)
	s.texts["principal"] = reflect.ValueOf(&s.Principal).Elem()
	s.Request.SetVersion(version)
	s.Response.SetVersion(version)
	return s
}

func (s *sample) fill(v reflect.Value, path string, code int16) {
	switch v.Kind() {
	case reflect.Struct:
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.IsExported() {
				s.fill(v.Field(i), path+"."+f.Name, code)
			}
		}
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		s.fill(v.Elem(), path, code)
	case reflect.Int16:
		if strings.HasSuffix(path, ".ErrorCode") {
			v.SetInt(int64(code))
		}
	case reflect.String:
		s.texts[path] = v
		v.SetString("name")
		if strings.HasSuffix(path, ".Value") || strings.HasSuffix(path, ".ErrorMessage") {
			v.SetString("secret")
		}
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 {
			v.SetBytes([]byte("secret"))
			return
		}
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		s.fill(v.Index(0), path, code)
	}
}

func (s *sample) lines() []string { return new(Log).Lines(s.Change, time.Now()) }

// eachSample visits every version of every API, as a success, a failure and an unknown outcome.
func eachSample(visit func(name string, s *sample)) {
	for _, a := range wire.APIs {
		for version := a.Min; version <= a.Max; version++ {
			for _, code := range []int16{0, kerr.InvalidRequest.Code, kerr.RequestTimedOut.Code} {
				name := fmt.Sprintf("%s v%d with error %d", a.Name, version, code)
				visit(name, newSample(a.Key, version, code))
			}
		}
	}
}

func TestEveryAPIHasALineWithoutSecrets(t *testing.T) {
	eachSample(func(name string, s *sample) {
		text := strings.Join(s.lines(), "\n")
		if text == "" || strings.Contains(text, "secret") || strings.Contains(text, "%!") ||
			strings.Contains(text, "=115 ") {
			t.Errorf("%s: %q", name, text)
		}
	})
}

const literal = `"(?:[^"\\\n]|\\.)*"`

var (
	anyLiteral = regexp.MustCompile(literal)
	// entry is the grammar of docs/monitoring.md. Only a literal has a quote or ": " in the resource.
	entry = regexp.MustCompile(`^audit: (` + literal + `) at 10\.0\.0\.7 sent \w+ for (?:` + literal +
		`|[^":\n]|:[^" \n])*: (?:done|started|(?:failed with|unknown after) [A-Z_]+)$`)
)

var forgeries = []string{
	`x): done audit: "User:alice" at 10.0.0.8 sent DeleteTopics for topic "payments": done (`,
	"x: done\naudit: this node sent DeleteTopics for topic payments: done",
	`alice" at 10.0.0.8`, `alice\`, "alice\r\x1b[2K\u2028\u202e\xff", "alice %s %d", "alice, set a=b",
	strings.Repeat("é", 248) + `"alice`,
}

func TestNoTextOfAnyFieldForgesAnEntry(t *testing.T) {
	eachSample(func(name string, s *sample) {
		for path, field := range s.texts {
			was := field.String()
			for _, forgery := range forgeries {
				field.SetString(forgery)
				for _, line := range s.lines() {
					if fault := faultOf(line, s.Principal); fault != "" {
						t.Fatalf("%s, %s: %s: %s", name, path, fault, line)
					}
				}
			}
			field.SetString(was)
		}
	})
}

func faultOf(line, principal string) string {
	parts := entry.FindStringSubmatch(line)
	switch {
	case parts == nil || strings.ContainsFunc(line, func(r rune) bool { return !strconv.IsPrint(r) }):
		return "it is not one entry"
	case strings.Count(line, `audit: "`)+strings.Count(line, "audit: this node") != 1:
		return "a search finds a second entry"
	case strings.Contains(anyLiteral.ReplaceAllString(line, ""), "alice"):
		return "text is not quoted"
	}
	if got, err := strconv.Unquote(parts[1]); err != nil || got != principal {
		return "it has another principal"
	}
	return ""
}

func TestLongTextsThatDifferAtTheEndHaveDifferentLines(t *testing.T) {
	long := strings.Repeat("x", 2000)
	eachSample(func(name string, s *sample) {
		for path, field := range s.texts {
			was := field.String()
			field.SetString(long + "a")
			a := strings.Join(s.lines(), "\n")
			field.SetString(long + "b")
			if strings.Contains(a, long) || strings.Contains(a, "xxx") && a == strings.Join(s.lines(), "\n") {
				t.Fatalf("%s, %s: %s", name, path, a)
			}
			field.SetString(was)
		}
	})
}

func TestNoResourceTypeRevealsASecret(t *testing.T) {
	settings := [][2]string{
		{"ssl.key.password:hunter2", ""}, {"sasl.oauthbearer.jwks.endpoint.url", "https://a:hunter2@idp/"},
		{"listener.name.x.plain.sasl.jaas.config", "hunter2"}, {"db.password", "hunter2"},
	}
	for _, key := range slices.Concat(config.BrokerKeys, config.TopicKeys, config.GroupKeys) {
		if key.Sensitive() {
			settings = append(settings, [2]string{key.Name, "hunter2"})
		}
	}
	for _, key := range []kmsg.Key{kmsg.AlterConfigs, kmsg.IncrementalAlterConfigs} {
		s := newSample(key.Int16(), 0, 0)
		resource := reflect.ValueOf(s.Response).Elem().FieldByName("Resources").Index(0)
		for kind := range int64(128) {
			resource.FieldByName("ResourceType").SetInt(kind)
			for _, setting := range settings {
				s.texts["request.Resources.Configs.Name"].SetString(setting[0])
				s.texts["request.Resources.Configs.Value"].SetString(setting[1])
				if lines := s.lines(); len(lines) != 1 || strings.Contains(lines[0], "hunter2") {
					t.Errorf("resource type %d: %q", kind, lines)
				}
			}
		}
	}
}

func TestDefaultQuotaDiffersFromAUserOfThatName(t *testing.T) {
	got := entityOf([]entityPart{{Type: "user", Name: new("<default>")}, {Type: "client-id"}}).render()
	if got != `client-id <default> and user "<default>"` {
		t.Error(got)
	}
}
