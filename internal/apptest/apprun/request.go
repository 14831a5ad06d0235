package apprun

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
	"time"
)

// Request is the template of the HTTP request that brings a record to an instance. Its body is the
// record's value. The path and the headers may have placeholders.
type Request struct {
	method, path string
	headers      [][2]string
}

var (
	requestLine = regexp.MustCompile(`^(?:([A-Za-z]+) +)?(/\S*)$`)
	headerLine  = regexp.MustCompile(`^([\w-]+): *([^\r\n]*)$`)
)

// IsRequest reports whether an input means a request. No topic has a slash.
func IsRequest(input string) bool { return strings.Contains(input, "/") }

// ParseRequest reads "POST /orders" or "/orders", and headers such as "Name: value".
func ParseRequest(input string, headers []string) (*Request, error) {
	m := requestLine.FindStringSubmatch(strings.TrimSpace(input))
	if m == nil {
		return nil, fmt.Errorf("--input %s: a request is a method and a path, such as 'POST "+
			"/orders'; each instance listens on 127.0.0.1, at the port in $PORT", input)
	}
	r := &Request{method: http.MethodPost, path: m[2]}
	if m[1] != "" {
		r.method = strings.ToUpper(m[1])
	}
	for _, line := range headers {
		h := headerLine.FindStringSubmatch(line)
		if h == nil {
			return nil, fmt.Errorf("--header %q: must be 'Name: value'", line)
		}
		r.headers = append(r.headers, [2]string{h[1], h[2]})
	}
	_, err := r.build(context.Background(), 1, 1, nil)
	return r, err
}

func (r *Request) build(ctx context.Context, port int, n id, body []byte) (*http.Request, error) {
	url := fmt.Sprintf("http://127.0.0.1:%d%s", port, n.fill(r.path))
	req, err := http.NewRequestWithContext(ctx, r.method, url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	for _, h := range r.headers {
		req.Header.Add(h[0], n.fill(h[1]))
	}
	if req.Host = req.Header.Get("Host"); req.Header.Get("Content-Type") == "" {
		req.Header.Set("Content-Type", "application/octet-stream")
		if json.Valid(body) {
			req.Header.Set("Content-Type", "application/json")
		}
	}
	return req, nil
}

// requestTimeout outlasts the delivery timeout of Kafka's Java client.
const requestTimeout = 150 * time.Second

// transport uses no proxy. It also uses no connection twice, and so never repeats a request.
var transport = &http.Transport{DisableKeepAlives: true}

// send waits until the instance listens, and sends one request. It returns the response in words,
// and its status or 0.
func (r *Request) send(ctx context.Context, port int, n id, body []byte) (text string, status int) {
	for ; ctx.Err() == nil; _ = sleep(ctx, tick) {
		text, status, err := r.try(ctx, port, n, body)
		if op := new(*net.OpError); err == nil {
			return text, status
		} else if !errors.As(err, op) || (*op).Op != "dial" {
			return fmt.Sprintf("sends no response to %s: %v", n, err), 0
		}
	}
	return "", 0
}

func (r *Request) try(ctx context.Context, port int, n id, body []byte) (string, int, error) {
	const shown = 200 // bytes of the response
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	req, err := r.build(ctx, port, n, body)
	if err != nil {
		return "", 0, err
	}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return "", 0, err
	}
	defer resp.Body.Close()
	text := fmt.Sprintf("responds %s to %s", resp.Status, n)
	start, _ := io.ReadAll(io.LimitReader(resp.Body, shown))
	if start = bytes.TrimSpace(start); resp.StatusCode/100 != 2 && len(start) > 0 {
		text += ": " + string(start)
	}
	return text, resp.StatusCode, nil
}

// Instances get ports below those that systems give to connections, which could take one before the
// instance listens.
const firstPort, ports = 10_000, 20_000

var (
	portOffset = rand.IntN(ports) // another lockstep most likely uses others
	portsUsed  atomic.Int64
)

// freePort returns another port at each call, so a restart does not meet the closing connections of
// its predecessor.
func freePort() (port int, err error) {
	for range 100 {
		port = firstPort + (portOffset+int(portsUsed.Add(1)))%ports
		var l net.Listener
		if l, err = net.Listen("tcp", fmt.Sprint("127.0.0.1:", port)); err == nil {
			return port, l.Close()
		}
	}
	return 0, fmt.Errorf("no port is free: %w", err)
}
