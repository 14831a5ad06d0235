//go:build js && wasm

package main

import (
	"errors"
	"fmt"
	"strconv"
	"syscall/js"
	"time"

	"github.com/lockstep/lockstep/internal/lab"
)

// offerLabs offers what the page needs of labs. The worker has started the interpreter before it
// calls one of these functions.
func offerLabs(all js.Value) {
	all.Set("beginLab", offer(func(args []js.Value) (any, error) {
		l, task, err := findTask(args)
		if err != nil {
			return nil, err
		}
		return l.Begin(task, args[2].String()).Short(), nil
	}))
	a := new(attacker)
	all.Set("beginAttack", offer(a.begin))
	all.Set("attack", offer(a.goOn))
}

// findTask reads the first two arguments: a lab's id, and a task as a schedule writes it.
func findTask(args []js.Value) (*lab.Lab, uint64, error) {
	l := lab.Find(args[0].String())
	if l == nil {
		return nil, 0, fmt.Errorf("there is no lab %q", args[0].String())
	}
	task, err := strconv.ParseInt(args[1].String(), 10, 64)
	if err != nil {
		return nil, 0, fmt.Errorf("the task %q is not a 64-bit integer", args[1].String())
	}
	return l, uint64(task), nil
}

// attacker holds the worker's attack between two pieces of work.
type attacker struct{ attack *lab.Attack }

// begin replaces the attack. Its arguments are a lab's id, a task and the code.
func (a *attacker) begin(args []js.Value) (any, error) {
	l, task, err := findTask(args)
	if err != nil {
		return nil, err
	}
	a.attack = l.NewAttack(args[2].String(), task)
	return true, nil
}

// goOn continues the attack for some milliseconds, and returns its report so far.
func (a *attacker) goOn(args []js.Value) (any, error) {
	if a.attack == nil {
		return nil, errors.New("no attack has begun")
	}
	until := time.Now().Add(time.Duration(args[0].Int()) * time.Millisecond)
	return a.attack.GoOn(func() bool { return time.Now().After(until) }), nil
}
