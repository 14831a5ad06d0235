package apprun

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

func samplesOf(t *testing.T, text string) (Samples, error) {
	name := t.TempDir() + "/orders.txt"
	if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	var s Samples
	err := s.Read(name, []string{"orders"})
	return s, err
}

func TestSamplesTakeTurnsAndTheirIdsAreFoundAgain(t *testing.T) {
	s, err := samplesOf(t, "\ufeffann\t{\"order\":\"{id}\"}\r\n\r\n{\"order\":{number}}\r\n")
	if err != nil {
		t.Fatal(err)
	}
	for n, want := range map[id]string{3: `ann {"order":"id-000003"}`, 4: `key-4 {"order":731000004}`} {
		r := s.record("orders", newItem(n, &Options{}))
		key, value := r.Key, r.Value
		if got := string(key) + " " + string(value); got != want || !slices.Equal(s.find(nil, value), []id{n}) {
			t.Errorf("%s has the ids %v, want %s", got, s.find(nil, value), want)
		}
	}
	const text = "at 1731000004123 id-000007 id-000007 id-000000 731000002"
	if got := s.find(nil, []byte(text)); !slices.Equal(got, []id{7, 2}) {
		t.Errorf("found %v", got)
	}
}

func TestSampleErrorsNameTheLine(t *testing.T) {
	for text, want := range map[string]string{
		"\n":                         "has no record",
		"{\n  \"id\": \"{id}\"\n}":   ":1: the line has neither",
		"\x00\x00\x00\x00\t\x12{id}": `write its bytes as \x00`,
		"\x00\x00\x00\x00\n\x12{id}": `write its bytes as \x00`,
		`{"topic":"t","partition":0,"offset":0,"key":null,"payload":{"a":1}}`: "without -s",
		"{id}\n{id} after id-000001":                                          ":2: id-000001 would be taken",
		"{id}" + strings.Repeat("x", 512<<10):                                 "larger than 512 KiB",
	} {
		if _, err := samplesOf(t, text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.30q: %v, want %s", text, err, want)
		}
	}
}

func kcatLine(key, payload string) string {
	return `{"topic":"orders","partition":0,"offset":7,"tstype":"create","ts":1,"broker":1,` +
		`"headers":["a","b"],"key":` + key + `,"payload":` + payload + "}\n"
}

func TestRecordsKeepTheirBytesAndGetAnId(t *testing.T) {
	const uuid, own = "4a14876a-eaff-4a09-8ca5-996666ceab36", uuidPrefix + "000001"
	for _, c := range []struct{ file, key, value string }{
		{`k\x09` + "\t" + `\x00\x0a\xff{id} \\x41 \n`, "k\t", "\x00\n\xffid-000001 \\\\x41 \\n"},
		{kcatLine(`"ann"`, `"{\"orderId\": 17, \"n\": 17}"`), "ann", `{"orderId": 731000001, "n": 17}`},
		{kcatLine(`"o1"`, `"{\"paid\":\"x\",\"id\":\"o1\"}"`), "id-000001", `{"paid":"x","id":"id-000001"}`},
		{kcatLine(`"17"`, `"{\"id\":9,\"order_id\":17}"`) + kcatLine(`"17"`, `"{\"id\":8,\"order_id\":17}"`),
			"731000001", `{"id":731000001,"order_id":731000001}`},
		{kcatLine(`"ORD-26-1"`, `"{\"id\":\"ORD-26-1\"}"`), "ORD-731000001", `{"id":"ORD-731000001"}`},
		{kcatLine(`"\u0000H`+uuid+`"`, `"\u0001H`+uuid+`"`), "\x00H" + own, "\x01H" + own},
		{kcatLine(`"\u0000\u0014order-1234"`, `"\u0014order-1234"`), "\x00\x14id-000001_", "\x14id-000001_"},
		{kcatLine(`"o1"`, `"{\"id\":\"p1\",\"order\":\"o1\"}"`), "id-000001", `{"id":"id-000001","order":"id-000001"}`},
		{kcatLine("null", `"{\"shop_id\":1,\"id\":\"a\"}"`) + kcatLine("null", `"{\"shop_id\":1,\"id\":\"b\"}"`),
			"", `{"shop_id":1,"id":"id-000001"}`},
		{kcatLine(`"order-1234567"`, `"\u0000\n\u001Aorder-1234567`+"\xd0"+`\u000F"`),
			"id-000001____", "\x00\n\x1aid-000001____\xd0\x0f"},
		{kcatLine(`"ann"`, `"\u0000H`+uuid+"\xff\""), "ann", "\x00H" + own + "\xff"},
		{kcatLine(`"`+uuid+`"`, `"\u0000H`+uuid+`"`), own, "\x00H" + own},
		{kcatLine(`"ann"`, `"\u0006ann"`), "id-000001", "\x06ann"},
		{kcatLine(`"a"`, "null") + kcatLine(`"\u0001"`, `"größe"`), "\x01", "größe"},
		{kcatLine(`"id-7"`, `"{number}"`), "id-7", "731000001"},
	} {
		s, err := samplesOf(t, c.file)
		if err != nil {
			t.Fatal(c.file, err)
		}
		r := s.record("orders", newItem(1, &Options{}))
		ids := s.find(s.find(nil, r.Key), r.Value)
		for _, h := range r.Headers {
			ids = s.find(ids, h.Value)
		}
		if string(r.Key) != c.key || string(r.Value) != c.value || !slices.Equal(ids, []id{1}) {
			t.Errorf("%s gives %q %q with the ids %v", c.file, r.Key, r.Value, ids)
		}
		if c.file[0] == '{' && (r.Headers[0].Key != "a" || string(r.Headers[0].Value) != "b") {
			t.Errorf("%s gives the headers %q", c.file, r.Headers)
		}
	}
}

func FuzzKcatLineKeepsAllBytes(f *testing.F) {
	f.Add([]byte("k\xff"), []byte("\x00\n\"\\\xf4\x8f\xbf\xbf\xef\xbf\xbd\u2028é\xc3"))
	f.Fuzz(func(t *testing.T, key, value []byte) {
		_, _ = parseSample(string(value)) // it must not panic
		line := formatKcat(&kgo.Record{Key: key, Value: value})
		s, isKcat, err := parseKcat(line)
		if err != nil || !isKcat || s.value != string(value) || len(key) > 0 && *s.key != string(key) {
			t.Fatalf("%q gives %+v, %v", line, s, err)
		}
		placeIDs([]sample{*s})
	})
}
