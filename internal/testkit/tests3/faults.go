package tests3

import (
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
)

// Fail responds to each request with an S3 error, such as 503 and SlowDown.
func Fail(status int, code, message string) Fault {
	return func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		respond(w, status, code, message, "")
	}
}

// Hang reads a request and never responds.
func Hang(_ http.ResponseWriter, r *http.Request, _ http.Handler) {
	_, _ = io.Copy(io.Discard, r.Body) // the server notices a closed connection only after this
	<-r.Context().Done()
}

// CutBody closes the connection in the middle of the body of a PUT, or of any other response.
func CutBody(w http.ResponseWriter, r *http.Request, next http.Handler) {
	if r.Method == http.MethodPut {
		_, _ = io.CopyN(io.Discard, r.Body, r.ContentLength/2)
	} else {
		sendHalf(w, r, next)
	}
	panic(http.ErrAbortHandler)
}

// StallBody sends half of a response's body, calls stalled, and then hangs.
func StallBody(stalled func()) Fault {
	return func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		sendHalf(w, r, next)
		stalled()
		<-r.Context().Done()
	}
}

func sendHalf(w http.ResponseWriter, r *http.Request, next http.Handler) {
	whole := httptest.NewRecorder()
	next.ServeHTTP(whole, r)
	maps.Copy(w.Header(), whole.Header())
	w.WriteHeader(whole.Code)
	_, _ = w.Write(whole.Body.Bytes()[:whole.Body.Len()/2])
	_ = http.NewResponseController(w).Flush()
}
