package lesson

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// unit is what a fact is given in.
type unit int

const (
	count   unit = iota
	seconds      // number is ns
	share        // number is 0 to 1
	word
)

// Value is what a fact is.
type Value struct {
	unit   unit
	number float64
	text   string // of words
}

func counted[N int | int32 | int64](n N) Value { return Value{unit: count, number: float64(n)} }
func lasting(d time.Duration) Value            { return Value{unit: seconds, number: float64(d)} }
func worded(text string) Value                 { return Value{unit: word, text: text} }

// String is the value for people.
func (v Value) String() string {
	switch v.unit {
	case count:
		return strconv.FormatFloat(v.number, 'f', -1, 64)
	case seconds:
		if ms := time.Duration(v.number).Round(time.Millisecond); ms > 0 && ms < time.Second {
			return fmt.Sprintf("%d ms", ms.Milliseconds())
		}
		return strconv.FormatFloat(time.Duration(v.number).Seconds(), 'f', 1, 64) + " s"
	case share:
		return strconv.FormatFloat(100*v.number, 'f', 0, 64) + " %"
	}
	return v.text
}

// parseValue reads what a fact is to be.
func parseValue(text string, u unit) (v Value, err error) {
	v.unit = u
	plain := strings.Join(strings.Fields(text), "")
	switch u {
	case count:
		v.number, err = strconv.ParseFloat(plain, 64)
		if err != nil {
			return v, fmt.Errorf("%q is no number", text)
		}
	case seconds:
		d, err := time.ParseDuration(plain)
		if err != nil {
			return v, fmt.Errorf("%q is no time: write it as 5s or 200ms", text)
		}
		v.number = float64(d)
	case share:
		n, err := strconv.ParseFloat(strings.TrimSuffix(plain, "%"), 64)
		if err != nil || !strings.HasSuffix(plain, "%") {
			return v, fmt.Errorf("%q is no share: write it as 80 %%", text)
		}
		v.number = n / 100
	case word:
		if plain == "" {
			return v, fmt.Errorf("it has to be something")
		}
		words := strings.Split(plain, ",") // a list of brokers has no order
		slices.Sort(words)
		v.text = strings.Join(words, ",")
	}
	return v, nil
}
