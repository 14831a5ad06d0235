package tests3

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"net/http"
	"regexp"
	"strings"
)

var authorization = regexp.MustCompile(`^AWS4-HMAC-SHA256 Credential=(.*)/` +
	`(\d{8}/([^/]*)/s3/aws4_request), ?SignedHeaders=([^,]*), ?Signature=(.*)$`)

// authenticate verifies a request's signature (version 4), and responds if it is wrong.
func (s *Server) authenticate(w http.ResponseWriter, r *http.Request) bool {
	m := authorization.FindStringSubmatch(r.Header.Get("Authorization"))
	switch {
	case m == nil:
		respond(w, http.StatusForbidden, "AccessDenied", "no signature", "")
	case m[1] != s.AccessKeyID:
		respond(w, http.StatusForbidden, "InvalidAccessKeyId", "unknown key "+m[1], "")
	case m[3] != s.Region:
		respond(w, http.StatusBadRequest, "AuthorizationHeaderMalformed", "wrong region", s.Region)
	case m[5] != s.sign(r, m[2], m[4]):
		respond(w, http.StatusForbidden, "SignatureDoesNotMatch", "wrong signature", "")
	default:
		return true
	}
	return false
}

func (s *Server) sign(r *http.Request, scope, headers string) string {
	query := strings.ReplaceAll(r.URL.Query().Encode(), "+", "%20")
	lines := []string{r.Method, r.URL.EscapedPath(), query}
	for name := range strings.SplitSeq(headers, ";") {
		value := r.Header.Get(name)
		if name == "host" {
			value = r.Host
		}
		lines = append(lines, name+":"+value)
	}
	lines = append(lines, "", headers, r.Header.Get("X-Amz-Content-Sha256"))
	text := fmt.Sprintf("AWS4-HMAC-SHA256\n%s\n%s\n%x",
		r.Header.Get("X-Amz-Date"), scope, sha256.Sum256([]byte(strings.Join(lines, "\n"))))
	key := []byte("AWS4" + s.SecretAccessKey)
	for _, part := range append(strings.Split(scope, "/"), text) {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(part))
		key = mac.Sum(nil)
	}
	return fmt.Sprintf("%x", key)
}
