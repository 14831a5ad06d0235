package main

import (
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/lockstep/lockstep/cmd/lockstepd/internal/daemon"
	"github.com/lockstep/lockstep/core/auth"
	"github.com/lockstep/lockstep/core/env"
	"github.com/lockstep/lockstep/core/metadata"
)

// scramNumbers are the mechanisms of --add-scram.
var scramNumbers = map[string]int8{auth.ScramSHA256: metadata.ScramSHA256, auth.ScramSHA512: metadata.ScramSHA512}

// parseScram reads "SCRAM-SHA-256=[name=alice,password=alice-secret]" as kafka-storage does; salt, iterations and
// saltedpassword may be in it, too. Errors do not repeat what may be a password.
func parseScram(argument string) (*metadata.UserScramCredentialRecord, error) {
	mechanism, settings, _ := strings.Cut(strings.TrimSpace(argument), "=")
	number, known := scramNumbers[mechanism]
	inner, isOpen := strings.CutPrefix(settings, "[")
	inner, isClosed := strings.CutSuffix(inner, "]")
	switch {
	case !known:
		return nil, fmt.Errorf("--add-scram: the mechanism is neither %s nor %s", auth.ScramSHA256, auth.ScramSHA512)
	case !isOpen || !isClosed:
		return nil, errors.New("--add-scram: not of the form MECHANISM=[name=NAME,password=PASSWORD]")
	}
	values := map[string]string{}
	for part := range strings.SplitSeq(inner, ",") {
		name, value, ok := strings.Cut(part, "=")
		if !ok {
			return nil, errors.New("--add-scram: a field has no equals sign; a password that " +
				"contains a comma cannot be passed here")
		}
		if n := len(value); n >= 2 && value[0] == '"' && value[n-1] == '"' {
			value = value[1 : n-1]
		}
		switch name {
		case "name", "password", "salt", "iterations", "saltedpassword":
			values[name] = value
		default:
			return nil, errors.New("--add-scram: unknown field; the fields are name, password, " +
				"salt, iterations and saltedpassword")
		}
	}
	return scramRecord(mechanism, number, values)
}

func scramRecord(mechanism string, number int8, values map[string]string) (*metadata.UserScramCredentialRecord, error) {
	if values["name"] == "" {
		return nil, errors.New("--add-scram: the name is missing")
	}
	if p := values["password"]; strings.HasPrefix(p, "${") && strings.HasSuffix(p, "}") && strings.Contains(p, ":") {
		return nil, errors.New("--add-scram: the password has the form ${PROVIDER:NAME} and is not " +
			"resolved; format and restore resolve it if config.providers lists the provider")
	}
	iterations := auth.MinIterations
	if text, ok := values["iterations"]; ok {
		n, err := strconv.Atoi(text)
		if err != nil || n < auth.MinIterations || n > auth.MaxIterations {
			return nil, fmt.Errorf("--add-scram: iterations must be a number from %d to %d", auth.MinIterations, auth.MaxIterations)
		}
		iterations = n
	}
	salt := auth.NewSalt(daemon.RandomOf(0)(env.Secret + "salt"))
	if text, ok := values["salt"]; ok {
		var err error
		if salt, err = base64.StdEncoding.DecodeString(text); err != nil {
			return nil, errors.New("--add-scram: the salt is not base64")
		}
	}
	salted, err := saltedPassword(mechanism, values, salt, iterations)
	if err != nil {
		return nil, err
	}
	c := auth.NewCredential(mechanism, salted, salt, iterations)
	return &metadata.UserScramCredentialRecord{
		User: values["name"], Mechanism: number, Salt: c.Salt, StoredKey: c.StoredKey, ServerKey: c.ServerKey, Iterations: int32(c.Iterations),
	}, nil
}

func saltedPassword(mechanism string, values map[string]string, salt []byte, iterations int) ([]byte, error) {
	password, text := values["password"], values["saltedpassword"]
	switch {
	case password != "":
		return auth.SaltPassword(mechanism, password, salt, iterations)
	case text == "":
		return nil, errors.New("--add-scram: the password is missing")
	case values["salt"] == "":
		return nil, errors.New("--add-scram: a saltedpassword needs its salt")
	}
	salted, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return nil, errors.New("--add-scram: the saltedpassword is not base64")
	}
	return salted, nil
}
