package liveness

import (
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/lockstep/lockstep/sim/cluster"
)

// The core notes its work under way in fields of a few names. Reflection finds them in any type, so
// the search covers new work too. It leaves out core/api, whose calls hold their frames.
var (
	workField = regexp.MustCompile(`(?i)^(is)?(busy|inFlight|scheduled|queued|running|working|` +
		`waiting|asking|reading|loading|writing|syncing|listing|creating|deleting|removing|` +
		`leaving|joining|preparing|verifying|truncating|checkpointing|snapshotting|adopting|` +
		`resolving|retrying|storing|pumping|after(Move|DirWork)|onEnd)$`)
	// skipped matches long polls, of which an idle node always has some, a load that members repeat
	// for ever if the state is lost, a limit, a cache, and a record that awaits a group's deletion.
	skipped = regexp.MustCompile(`^raft.purgatory.waiting$|^share.Partition.(wait|load)ing$|` +
		`^(raft.fetcher|replica.fetcher|share.limits).in[fF]light$|^storage.Log.recent$|` +
		`^group.shareReady.deleting$`)
	stateful = regexp.MustCompile(`lockstep/core(/(controller|coordinator|dlq|group|` +
		`internal/tier|raft|replica|share|sharestate|storage|txn))?$`)
)

// field is a field of a struct that notes work, or else leads to such a field.
type field struct {
	index int
	work  string // its name, if it notes work
	isEnd bool   // it marks an object that has dropped its work, and need not reset its fields
}

var (
	fieldsOf    = map[reflect.Type][]field{}
	fieldsMutex sync.Mutex
)

// leadsToWork reports whether a value of a type can reach a workField. It fills in fieldsOf.
func leadsToWork(t reflect.Type) bool {
	switch fields, isKnown := fieldsOf[t]; {
	case isKnown:
		return len(fields) > 0
	case t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Map:
		return leadsToWork(t.Elem())
	case t.Kind() != reflect.Struct || !stateful.MatchString(t.PkgPath()):
		return t.Kind() == reflect.Interface && stateful.MatchString(t.PkgPath())
	}
	var fields []field
	fieldsOf[t] = []field{{}} // for a type that refers to itself
	for f := range t.Fields() {
		name := path.Base(t.PkgPath()) + "." + strings.Split(t.Name(), "[")[0] + "." + f.Name
		switch {
		case skipped.MatchString(name):
		case f.Name == "closed" || f.Name == "gone":
			fields = slices.Insert(fields, 0, field{index: f.Index[0], isEnd: true})
		case workField.MatchString(f.Name) && f.Type.Kind() != reflect.Struct:
			fields = append(fields, field{index: f.Index[0], work: name})
		case leadsToWork(f.Type):
			fields = append(fields, field{index: f.Index[0]})
		}
	}
	fieldsOf[t] = fields
	return len(fields) > 0
}

// findWork lists the workFields that are set in any object of a node's process.
func findWork(n *cluster.Node) (all []string) {
	fieldsMutex.Lock()
	defer fieldsMutex.Unlock()
	seen := map[reflect.Value]bool{}
	var visit func(v reflect.Value, work string)
	visit = func(v reflect.Value, work string) {
		switch isList := v.Kind() == reflect.Slice || v.Kind() == reflect.Map; {
		case v.Kind() != reflect.Struct && (v.IsZero() || isList && v.Len() == 0):
		case work != "":
			all = append(all, "work in "+work)
		case isList:
			for _, element := range v.Seq2() { // order: Leftovers takes the least
				visit(element, "")
			}
		case v.Kind() == reflect.Struct:
			for _, f := range fieldsOf[v.Type()] {
				if f.isEnd && !v.Field(f.index).IsZero() {
					return
				}
				visit(v.Field(f.index), f.work)
			}
		case !seen[v.Elem()] && leadsToWork(v.Elem().Type()): // a pointer or an interface
			seen[v.Elem()] = true
			visit(v.Elem(), "")
		}
	}
	visit(reflect.ValueOf(n.Broker), "")
	return all
}
