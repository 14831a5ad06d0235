package sandbox

import (
	"encoding/json"
	"reflect"
	"runtime"
	"strings"
	"testing"
)

const twoBrokers = `[[{"id":1,"end":7,"ok":true},{"id":2,"end":4,"ok":false}]]`

// outcomeOf runs the body of f(xs). Its first line is line 2.
func outcomeOf(body string) Outcome {
	p, err := Compile("def f(xs):\n  " + strings.ReplaceAll(body, "\n", "\n  ") + "\n")
	if err != nil {
		return Outcome{Error: err}
	}
	return p.Call("f", []byte(twoBrokers))
}

func TestGuardsKeepTheMeaningOfOrdinaryCode(t *testing.T) {
	for body, want := range map[string]string{
		"return min([x.end for x in xs])":                                    "4",
		"return sorted(xs, key=lambda x: x.end, reverse=True)[0].id":         "1",
		"a = []\nfor x in xs:\n  a.append(x.end * 2)\nreturn a[::-1]":        "[8, 14]",
		"d = {x.id: x.end for x in xs}\nd[2] += 9\nreturn max(d, key=d.get)": "2",
		"a = [1]\nb = a\nb += [2]\nreturn a":                                 "[1, 2]",
		"n = 0\nwhile n < 5:\n  n += 2\nreturn -n":                           "-6",
		"return sum([x.ok for x in xs]) + sum((2, 3))":                       "6",
		"return (2, 5) >= (2, 4) and not xs[1].ok":                           "True",
		"return max(*[x.end for x in xs]) if xs else None":                   "7",
		"def g(a, b=3):\n  return a * b\nreturn g(2) // 4":                   "1",
		"a, b = 1, 2\nreturn '%d-%d' % (b, a)":                               `"2-1"`,
		"return len(set([1, 1, 2])) in range(3)":                             "True",
		"for o in range(1000, -1, -1):\n  if o <= 4:\n    return o":          "4",
		"pass": "None",
	} {
		if got := outcomeOf(body); got.Error != nil || got.Text != want {
			t.Errorf("%q returns %s, %v; want %s", body, got.Text, got.Error, want)
		}
	}
}

func TestMistakesNameTheirLine(t *testing.T) {
	for body, want := range map[string]string{
		"x = 1\nif x\n  return 1":              "line 3: syntax error: got newline, want ':'",
		"x = 1\nreturn min(x.end for x in xs)": "line 3: syntax error: got for, want ','; write a comp",
		"if xs is None:\n  pass":               "write == or != in place of `is`",
		"x = 1\nreturn y":                      "line 3: undefined: y",
		"x = 1\nreturn xs[0].ends":             "line 3: struct has no .ends attribute",
		"x = []\n\nreturn min(x)":              "line 4: min: argument is an empty sequence",
		"x = 1\nwhile True:\n  pass":           "line 3: the call has not returned after 100000 steps",
		"return f(xs)":                         "line 2: function f called recursively",
		"fail('a\\npassed')":                   `line 2: fail: a\u000apassed`,
		"print(f'{xs}')":                       "there are no f-strings",
		"import math":                          "a rule cannot import modules",
		"x = 1\n\tx = 2":                       "are tabs and spaces mixed?",
		"return min([], default=0)":            "add the default to the list",
		"xs.sort()":                            "write xs = sorted(xs)",
		"x = 2\nx *= 2":                        "line 3: a rule cannot use *=: write x = x * y",
		strings.Repeat("pass\n# no\n", 25):     "line 50: a rule has at most 25 lines",
		"#" + strings.Repeat("x", MaxBytes):    "the limit is 8192",
	} {
		got := outcomeOf(body).Error
		if got == nil || !strings.Contains(got.Error(), want) {
			t.Errorf("%.60q: %v; want %s", body, got, want)
		}
	}
}

func TestResultHasTheLineOfItsReturnStatement(t *testing.T) {
	got := outcomeOf("def g():\n  return 1\nprint('a', 2)\nif xs:\n  return g()\nreturn 0")
	want := Outcome{Value: []byte("1"), Text: "1", Line: 6, Printed: []string{"a 2"}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
	if got := outcomeOf("def g():\n  return 1\ng()"); got.Line != 1 || got.Text != "None" {
		t.Errorf("without a return statement: %+v", got)
	}
}

func TestNoCallAllocatesMuchOrRunsLong(t *testing.T) {
	const loop = "for i in range(100):\n  "
	for _, body := range []string{
		"return [0] * 100000000", "return 100000000 * 'ab'", "return list(range(1000000000))",
		"return max(*range(1000000000))", "a = []\na += range(1000000000)",
		"s = 'ab'\n" + loop + "s = s + s", "s = 'ab'\n" + loop + "s += s",
		"s = 'ab'\n" + loop + "s = s.replace('', s)", "s = '%s%s'\n" + loop + "s = s % (s, s)",
		"a = [1]\n" + loop + "a.extend(list(a))", "a = [1]\n" + loop + "a += list(a)",
		"n = 3\n" + loop + "n = n * n", "n = 3\n" + loop + "n = n << 500",
		"a = (1,)\n" + loop + "a = (a, a)\nreturn str(a)",
		"a = [1]\n" + loop + "a = [a, a]\nreturn str(a)",
		"a = []\na.append([])", "a = [0]\n(a[0]) = []", "d = {}\nd.update(k=[])",
		"a = []\nmax([1], [2], key=a.append)",
		"def g(*a):\n  return a\na = (1,)\n" + loop + "a = g(a, a)",
		"return ('{0}' * 1300).format(xs * 2000)", "return ('%(a)s' * 800) % {'a': tuple(xs * 2000)}",
		strings.ReplaceAll("def G():\n  pass\nreturn str([G] * 4000)", "G", strings.Repeat("g", 3000)),
		"t = ()\n" + loop + "(t) += (1,) * 100", "a = [()]\na[0] += (1,)",
		"def g(*a):\n  x = [0]\n  for x[0] in a:\n    pass\ng([])",
		"return [i for i in range(4000) for j in range(4000)]",
		"s = 'a' * 4000\nreturn [s.join([s]) for i in range(4000)]",
		"a = [0]\nfor a[([0] * 100000000)[0]] in [1]:\n  pass",
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		got := outcomeOf(body)
		runtime.ReadMemStats(&after)
		if got.Error == nil || got.Error.Line < 2 {
			t.Errorf("%q returns %s, %v", body, got.Text, got.Error)
		}
		if used := after.TotalAlloc - before.TotalAlloc; used > 64<<20 {
			t.Errorf("%q allocates %d bytes", body, used)
		}
	}
}

func TestNoStateSurvivesACall(t *testing.T) {
	p, err := Compile("seen = []\ndef f(xs, more=[]):\n  seen.append(1)\n  more.append(1)\n" +
		"  return len(seen) + len(more)\n")
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if got := p.Call("f", []byte(twoBrokers)); got.Text != "2" {
			t.Errorf("%+v", got)
		}
	}
}

func TestServerRespondsAsTheProgramDoes(t *testing.T) {
	var s Server
	for _, body := range []string{"print('<')\nreturn None", "return 1.5", "return (", "return 1 // 0"} {
		q, _ := json.Marshal(request{
			"def f(xs):\n  " + strings.ReplaceAll(body, "\n", "\n  ") + "\n", "f", []byte(twoBrokers),
		})
		var got response
		if err := json.Unmarshal([]byte(s.Serve(string(q))), &got); err != nil {
			t.Fatal(err)
		}
		if want := outcomeOf(body); !reflect.DeepEqual(got.Outcome, want) {
			t.Errorf("%q: %+v, want %+v", body, got.Outcome, want)
		}
	}
}

func FuzzAnyCodeEndsWithAResultOrAMessage(f *testing.F) {
	f.Add("return min([x.end for x in xs if x.ok])")
	f.Add("a, [b, c] = 1, (2, 3)\nd = {a: b}\nd[a] -= c\nreturn (lambda *r, k=1: r[1:])(*d, **{})")
	f.Fuzz(func(t *testing.T, body string) {
		if got := outcomeOf(body); (got.Error == nil) == (got.Text == "") {
			t.Errorf("%+v", got)
		}
	})
}
