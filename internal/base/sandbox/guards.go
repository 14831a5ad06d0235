//go:build !js || !webui

package sandbox

import (
	"errors"
	"fmt"
	"slices"

	"go.starlark.net/starlark"
	"go.starlark.net/syntax"
)

// The interpreter limits steps, but one step can allocate a gigabyte, as in [0] * 100000000. So
// insertGuards passes each operand, argument and new value through one of the functions here.
// They keep three rules, which together bound the memory and the time of a call:
//
//  1. A value that an operation uses has at most MaxSize elements, and each costs a step.
//     Formatting, whose result can be the product of two sizes, is checked before it allocates.
//  2. An integer has 64 bits.
//  3. No container holds a list, dict or set. Otherwise a program could grow a value that has
//     passed its check, through another name for one of its parts.

// The guards' names. A program cannot spell them.
const (
	valueGuard   = "<value>"
	elementGuard = "<element>"
	numberGuard  = "<number>"
	timesGuard   = "<times>"
	percentGuard = "<percent>"
	callGuard    = "<call>"
	returnGuard  = "<return>"
)

// predeclared has the guards, and sum, which students know from Python and Starlark lacks.
var predeclared = starlark.StringDict{
	valueGuard:   builtin(valueGuard, guardValue),
	elementGuard: builtin(elementGuard, guardElement),
	timesGuard:   builtin(timesGuard, guardTimes),
	numberGuard:  builtin(numberGuard, guardNumber),
	percentGuard: builtin(percentGuard, guardPercent),
	callGuard:    builtin(callGuard, guardCall),
	returnGuard:  builtin(returnGuard, guardReturn),
	"sum":        builtin("sum", sum),
}

var (
	errTooLarge = fmt.Errorf("a list or a string has more than %d elements", MaxSize)
	errOverflow = errors.New("a number has more than 64 bits")
	errNested   = errors.New("a list, tuple or dict cannot hold a list, dict or set in a rule")
)

// arguments are those of a builtin.
type arguments struct {
	list     starlark.Tuple
	keywords []starlark.Tuple
}

func builtin(
	name string, f func(*starlark.Thread, arguments) (starlark.Value, error),
) *starlark.Builtin {
	return starlark.NewBuiltin(name, func(
		t *starlark.Thread, _ *starlark.Builtin, list starlark.Tuple, keywords []starlark.Tuple,
	) (starlark.Value, error) {
		return f(t, arguments{list, keywords})
	})
}

// guardValue checks all its arguments, and returns the first.
func guardValue(t *starlark.Thread, a arguments) (starlark.Value, error) {
	return a.list[0], charge(t, a.list...)
}

// guardNumber checks the right side of x[i] += y, whose left side no guard can see.
func guardNumber(t *starlark.Thread, a arguments) (starlark.Value, error) {
	if _, ok := a.list[0].(starlark.Int); !ok {
		return nil, errors.New("x[i] += y works only for whole numbers: write x[i] = x[i] + y")
	}
	return guardValue(t, a)
}

// guardPercent is the operator %.
func guardPercent(_ *starlark.Thread, a arguments) (starlark.Value, error) {
	if err := checkFormatting(a.list[0], a.list[1:]); err != nil {
		return nil, err
	}
	return starlark.Binary(syntax.PERCENT, a.list[0], a.list[1])
}

// maxFormatted bounds the product of a string's length and the size of what is inserted into it.
const maxFormatted = 16 * MaxSize

// checkFormatting checks an operation of a string, such as format, join or replace. The operands
// have passed charge.
func checkFormatting(text starlark.Value, operands []starlark.Value) error {
	inserted := 0
	for _, v := range operands {
		size, _ := sizeOf(v, false)
		inserted += 1 + size
	}
	if max(starlark.Len(text), 0)*inserted > maxFormatted && text.Type() == "string" {
		return errTooLarge
	}
	return nil
}

// guardElement checks the value of an assignment to an index.
func guardElement(t *starlark.Thread, a arguments) (starlark.Value, error) {
	return a.list[0], charge(t, starlark.Tuple{a.list[0]})
}

// guardTimes is the operator *. It rejects a long repetition before it allocates.
func guardTimes(_ *starlark.Thread, a arguments) (starlark.Value, error) {
	for i, operand := range a.list {
		count, isInt := a.list[1-i].(starlark.Int)
		if !isInt || starlark.Len(operand) <= 0 {
			continue
		}
		if n, _ := count.Int64(); n > MaxSize/int64(starlark.Len(operand)) {
			return nil, errTooLarge
		}
	}
	return starlark.Binary(syntax.STAR, a.list[0], a.list[1])
}

// guardCall calls its first argument with the others.
func guardCall(t *starlark.Thread, a arguments) (starlark.Value, error) {
	f, used := a.list[0], slices.Clone(a.list[1:])
	for _, pair := range a.keywords {
		used = append(used, pair[1])
	}
	var receiver starlark.Value = starlark.None
	if method, ok := f.(*starlark.Builtin); ok && method.Receiver() != nil {
		receiver = method.Receiver()
	}
	if len(used) > MaxSize {
		return nil, errTooLarge
	}
	if err := charge(t, append(used, receiver)...); err != nil {
		return nil, err
	}
	if err := checkFormatting(receiver, used); err != nil {
		return nil, err
	}
	result, err := starlark.Call(t, f, a.list[1:], a.keywords)
	if err != nil {
		return nil, err
	}
	return result, charge(t, result, receiver)
}

// guardReturn notes the line of a return statement of the function that Call has called.
func guardReturn(t *starlark.Thread, a arguments) (starlark.Value, error) {
	const depth = 2 // that function, and this guard
	if t.CallStackDepth() == depth {
		t.Local(callKey).(*call).line = int(t.CallFrame(1).Pos.Line)
	}
	return guardValue(t, a)
}

// charge checks values, and adds their sizes to the thread's steps.
func charge(t *starlark.Thread, values ...starlark.Value) error {
	for _, v := range values {
		size, err := sizeOf(v, false)
		if t.Steps += uint64(size); err != nil {
			return err
		}
	}
	return nil
}

// mutators are the methods that add to a container. A builtin such as max could call one as its
// key, without a guard.
var mutators = []string{"append", "extend", "insert", "setdefault", "update", "add"}

func sizeOf(v starlark.Value, isElement bool) (size int, err error) {
	switch v := v.(type) {
	case starlark.Int:
		if _, fits := v.Int64(); !fits {
			return 0, errOverflow
		}
	case starlark.String, starlark.Bytes:
		size = starlark.Len(v)
	case *starlark.Function:
		size = len(v.Name()) // which str prints
	case *starlark.Builtin:
		if v.Receiver() != nil && slices.Contains(mutators, v.Name()) {
			return 0, fmt.Errorf("the method %s must be called, as in x.%[1]s(y)", v.Name())
		}
	case *starlark.List, *starlark.Dict, *starlark.Set:
		if isElement {
			return 0, errNested
		}
		return sizeOfElements(v.(starlark.Iterable))
	case starlark.Iterable:
		return sizeOfElements(v)
	}
	if size > MaxSize {
		return 0, errTooLarge
	}
	return size, nil
}

func sizeOfElements(all starlark.Iterable) (size int, err error) {
	it := all.Iterate()
	defer it.Done()
	dict, _ := all.(*starlark.Dict)
	for e := starlark.Value(nil); it.Next(&e); {
		if dict != nil {
			value, _, _ := dict.Get(e) // e is one of its keys
			e = starlark.Tuple{e, value}
		}
		n, err := sizeOf(e, true)
		if err != nil {
			return 0, err
		}
		if size += 1 + n; size > MaxSize {
			return 0, errTooLarge
		}
	}
	return size, nil
}
