package daemon

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/audit"
	"github.com/lockstep/lockstep/internal/base/safetext"
)

// Logger writes lines from any goroutine without ever making the caller wait for the terminal.
type Logger struct {
	format  func(*entry) string
	levels  map[string]level // what --log-level says
	own     *logLevels       // of what belongs to no node
	backlog backlog
	wake    chan struct{} // the backlog may have entries
	stop    chan struct{}
	done    chan struct{}
	once    sync.Once
}

const flushPatience = time.Second // longest wait for a terminal that takes nothing

// entry is one line of the log. Its JSON form is what --log-format=json writes.
type entry struct {
	Time      string   `json:"time"`
	Level     level    `json:"level"`
	Logger    string   `json:"logger"`
	Node      *int32   `json:"node,omitempty"` // nil: the process
	Event     string   `json:"event,omitempty"`
	Partition string   `json:"partition,omitempty"`
	Message   string   `json:"message"`
	more      []string // further messages, which take no place in the backlog
	isAnswer  bool     // to the command line: a terminal needs no time and no level

	isOfApplications bool // see audit.IsOfApplications
}

// logTime is ISO 8601 with milliseconds and the zone.
const logTime = "2006-01-02T15:04:05.000Z07:00"

// asText is a line for people. A name in its message cannot begin another line.
func asText(l *entry) string {
	if l.isAnswer {
		return "lockstepd: " + safetext.Line(l.Message) + "\n"
	}
	who := "lockstepd"
	if l.Node != nil {
		who = fmt.Sprintf("node %d", *l.Node)
	}
	return fmt.Sprintf("%s %-5s %s: %s\n", l.Time, l.Level, who, safetext.Line(l.Message))
}

// asJSON is a line for programs.
func asJSON(l *entry) string {
	text, _ := json.Marshal(l) // strings and numbers only
	return string(text) + "\n"
}

// LogOptions is what --log-format and --log-level specify.
type LogOptions struct {
	format func(*entry) string
	levels map[string]level
}

// ParseLogOptions reads the values of --log-format and --log-level.
func ParseLogOptions(format string, levels []string) (o LogOptions, err error) {
	switch format {
	case "text":
		o.format = asText
	case "json":
		o.format = asJSON
	default:
		return o, fmt.Errorf("--log-format %s: must be text or json", format)
	}
	o.levels, err = parseLevels(levels)
	return o, err
}

// NewLogger starts a log that writes to w. The caller calls Flush before the process exits.
func NewLogger(w io.Writer, o LogOptions) *Logger { return newLogger(w, o.format, o.levels) }

func newLogger(w io.Writer, format func(*entry) string, levels map[string]level) *Logger {
	l := &Logger{
		format: format, levels: levels, own: newLogLevels(levels),
		wake: make(chan struct{}, 1), stop: make(chan struct{}), done: make(chan struct{}),
	}
	go l.write(w)
	return l
}

// write is the logger's goroutine. What was said before flush is still written after it.
func (l *Logger) write(w io.Writer) {
	defer close(l.done)
	for {
		select {
		case <-l.wake:
			l.drain(w)
		case <-l.stop:
			l.drain(w)
			return
		}
	}
}

// drain writes what waits.
func (l *Logger) drain(w io.Writer) {
	for x := l.backlog.take(); x != nil; x = l.backlog.take() {
		for _, text := range append([]string{x.Message}, x.more...) {
			l.writeLine(w, x, text)
		}
		for _, text := range l.backlog.takeLosses() {
			l.writeLine(w, &entry{Time: x.Time, Level: levelWarn, Logger: loggerServer}, text)
		}
	}
}

// writeLine hides the secrets of URLs, except in audit lines and denials. There a URL is a principal
// or a resource, and package audit has hidden the secrets of config values.
func (l *Logger) writeLine(w io.Writer, x *entry, text string) {
	if x.Logger != loggerAudit {
		text = audit.EscapeImitations(text)
	}
	write := w.Write
	if x.Logger != loggerAudit && x.Logger != loggerAuthorizer {
		text = safetext.HideURLSecrets(text)
	} else if safe, ok := w.(*safetext.Writer); ok {
		write = safe.WriteKeepingURLs
	}
	x.Message = text
	write([]byte(l.format(x)))
}

// say queues a line. After flush it does nothing.
func (l *Logger) say(x *entry) {
	x.Time = time.Now().Format(logTime)
	l.backlog.add(x)
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// printf says something about the process.
func (l *Logger) printf(at level, format string, args ...any) {
	if l.own.allow(loggerServer, at) {
		l.say(&entry{Level: at, Logger: loggerServer, Message: fmt.Sprintf(format, args...)})
	}
}

// Warn reports a doubtful argument or setting.
func (l *Logger) Warn(text string) {
	l.say(&entry{Level: levelWarn, Logger: loggerServer, Message: text, isAnswer: true})
}

// Fatal reports why no node starts, with a line for each error that err joins.
func (l *Logger) Fatal(err error) {
	for text := range strings.SplitSeq(err.Error(), "\n") {
		l.say(&entry{Level: levelFatal, Logger: loggerServer, Message: text, isAnswer: true})
	}
}

// Flush waits until all lines are out, or the terminal is hopeless.
func (l *Logger) Flush() {
	l.once.Do(func() { close(l.stop) })
	select {
	case <-l.done:
	case <-time.After(flushPatience):
	}
}
