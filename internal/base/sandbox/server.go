//go:build !js || !webui

package sandbox

import "encoding/json"

// Server is the interpreter's side of remote.go. It keeps the last program that it has compiled.
type Server struct {
	code    string
	program *Program
}

// Serve takes a request as JSON, and returns the response.
func (s *Server) Serve(text string) string {
	var q request
	var r response
	if err := json.Unmarshal([]byte(text), &q); err != nil {
		r.Error = &Error{Text: err.Error()}
	} else if s.program == nil || q.Code != s.code {
		s.code = q.Code
		s.program, r.Error = Compile(q.Code)
	}
	switch {
	case r.Error != nil:
	case q.Function == "":
		r.Functions = s.program.Functions
	default:
		r.Outcome = s.program.Call(q.Function, q.Args)
	}
	out, _ := json.Marshal(r) // a response has only strings and numbers
	return string(out)
}
