package kafkatools

import (
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/lockstep/lockstep/core/config"
	"github.com/lockstep/lockstep/internal/base/safetext"
	"github.com/lockstep/lockstep/internal/base/textfile"
	"github.com/spf13/pflag"
)

// resetOptions are the flags of --reset-offsets.
type resetOptions struct {
	scenario  string // the flag that determines the new offsets
	offset    int64  // of --to-offset
	shift     int64  // of --shift-by
	timestamp int64  // Unix ms, of --to-datetime and --by-duration
	file      string
	plans     map[string]offsetPlan // of --from-file, by escaped group id
}

// offsetPlan is the new offsets of a group.
type offsetPlan = map[topicPartition]int64

func resetScenarios() []string {
	return []string{
		"to-earliest", "to-latest", "to-current", "to-offset", "shift-by", "to-datetime",
		"by-duration", "from-file",
	}
}

func (o *resetOptions) define(f *pflag.FlagSet) {
	f.Bool("all-topics", false, "reset all partitions in which the group has an offset")
	f.Bool("to-earliest", false, "reset to the log start offset")
	f.Bool("to-latest", false, "reset to the high watermark")
	f.Bool("to-current", false, "keep the committed offset; without one, reset to the latest")
	f.Int64Var(&o.offset, "to-offset", 0, "reset to this `offset`")
	f.Int64Var(&o.shift, "shift-by", 0, "add `n`, which may be negative, to the committed offset")
	f.Func("to-datetime", "reset to this `time`: YYYY-MM-DDThh:mm:ss.sss, in UTC or with an offset",
		func(text string) (err error) {
			o.timestamp, err = parseDateTime(text)
			return err
		})
	f.Func("by-duration", "reset to this `duration` before now: PnDTnHnMnS", func(text string) error {
		span, ok := config.ParseSpan(strings.ToUpper(text))
		if !ok {
			return errors.New("not an ISO 8601 duration such as PT30M or P1DT12H")
		}
		o.timestamp = max(time.Now().Add(-span).UnixMilli(), 0)
		return nil
	})
	f.StringVar(&o.file, "from-file", "", "reset to the offsets in a CSV `file`, as --export prints it")
	f.Bool("dry-run", false, "only print the new offsets (the default)")
	f.Bool("execute", false, "commit the new offsets")
	f.Bool("export", false, "print the new offsets as CSV")
}

func (t *groupsTool) checkReset() (err error) {
	if t.action != "reset-offsets" {
		// Above all --dry-run: "--delete --dry-run" must not delete.
		return t.onlyWith("reset-offsets", append(resetScenarios(), "dry-run", "export")...)
	}
	o := &t.reset
	switch o.scenario, err = t.exactlyOne(resetScenarios()...); {
	case err != nil:
		return err
	case t.has("dry-run") && t.has("execute"):
		return errors.New("--dry-run and --execute exclude each other")
	case o.scenario == "from-file":
		o.plans, err = readPlans(o.file, t.groups)
	default:
		_, err = t.exactlyOne("topic", "all-topics")
	}
	return err
}

// parseDateTime returns Unix ms. A time before 1970 is 0: ListOffsets gives negative timestamps
// other meanings.
func parseDateTime(text string) (int64, error) {
	for _, zone := range []string{"", "Z07:00", "Z0700", "Z07"} {
		if at, err := time.Parse("2006-01-02T15:04:05"+zone, text); err == nil {
			return max(at.UnixMilli(), 0), nil
		}
	}
	return 0, errors.New("not a time such as 2026-03-01T12:00:00.000 or 2026-03-01T13:00:00.000+01:00")
}

// readPlans reads lines of "group,topic,partition,offset". With one --group, the group is optional.
func readPlans(file string, groups []string) (map[string]offsetPlan, error) {
	text, err := textfile.Read(file)
	if err != nil {
		return nil, err
	}
	plans := map[string]offsetPlan{}
	r := csv.NewReader(strings.NewReader(text))
	r.FieldsPerRecord, r.TrimLeadingSpace = -1, true
	for {
		fields, err := r.Read()
		if errors.Is(err, io.EOF) {
			return plans, nil
		} else if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		if len(fields) == 3 && len(groups) == 1 {
			fields = append([]string{groups[0]}, fields...)
		}
		if err := addToPlans(plans, fields); err != nil {
			line, _ := r.FieldPos(0)
			return nil, fmt.Errorf("%s, line %d: %w", file, line, err)
		}
	}
}

func addToPlans(plans map[string]offsetPlan, fields []string) error {
	if len(fields) != 4 {
		return fmt.Errorf("%d fields; expected group,topic,partition,offset or, with one --group, "+
			"topic,partition,offset", len(fields))
	}
	index, indexErr := strconv.ParseUint(strings.TrimSpace(fields[2]), 10, 31)
	offset, offsetErr := strconv.ParseInt(strings.TrimSpace(fields[3]), 10, 64)
	if cmp.Or(indexErr, offsetErr) != nil {
		return fmt.Errorf("partition %q and offset %q must be numbers", fields[2], fields[3])
	}
	group := safetext.Line(fields[0])
	if plans[group] == nil {
		plans[group] = offsetPlan{}
	}
	plans[group][topicPartition{strings.TrimSpace(fields[1]), int32(index)}] = offset
	return nil
}
