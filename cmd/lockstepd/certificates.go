package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	crand "crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/lockstep/lockstep/internal/base/terminal"
	"github.com/spf13/pflag"
)

// The files of an authority, and how long what it signs is good for. Browsers' limits do not hold here, but a year is soon over.
const (
	authorityCertificate = "ca.pem"
	authorityKey         = "ca.key"
	authorityYears       = 20
	certificateYears     = 2
)

// runCertificates is "lockstepd certificates": an authority for a cluster that has none, and a key and certificate for each host.
func runCertificates(args []string, stdout, stderr io.Writer) int {
	flags := pflag.NewFlagSet("lockstepd certificates", pflag.ContinueOnError)
	out := flags.String("out", "certificates", "the `directory` for the files")
	flags.Usage = func() {
		terminal.Help(stdout, "Create a key and certificate for each host (HOST.pem), and the certificate authority\n"+
			"that signs them (ca.pem). Run it again to renew them. Keep ca.key secret.\n\n"+
			"Usage: lockstepd certificates [--out DIR] HOST[,OTHER NAME OR ADDRESS...]...", flags)
	}
	err := terminal.ParseFlags(flags, args)
	if errors.Is(err, pflag.ErrHelp) {
		return exitOK
	}
	if err == nil && flags.NArg() == 0 {
		err = errors.New("certificates: specify the host names that clients connect to")
	}
	if err != nil {
		return usageError(stderr, err)
	}
	if err := makeCertificates(*out, flags.Args(), stdout); err != nil {
		fmt.Fprintf(stderr, "lockstepd: certificates: %v\n", err)
		return exitFailed
	}
	return exitOK
}

func makeCertificates(dir string, hosts []string, stdout io.Writer) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	a, err := openAuthority(dir)
	if err != nil {
		return err
	}
	for _, host := range hosts {
		names := strings.Split(host, ",")
		text, ends, err := a.issue(names)
		if err != nil {
			return err
		}
		file := filepath.Join(dir, names[0]+".pem")
		if err := replaceFile(file, text, 0o600); err != nil {
			return err
		}
		fmt.Fprintf(stdout, "%s: key and certificate of %s until %s\n", file, strings.Join(names, ", "), ends.Format(time.DateOnly))
	}
	return nil
}

// authority signs certificates.
type authority struct {
	key  *ecdsa.PrivateKey
	cert *x509.Certificate
}

// openAuthority takes the one in a directory, or makes one there.
func openAuthority(dir string) (*authority, error) {
	keyText, err := os.ReadFile(filepath.Join(dir, authorityKey))
	if errors.Is(err, fs.ErrNotExist) {
		if _, err := os.Stat(filepath.Join(dir, authorityCertificate)); err == nil {
			return nil, fmt.Errorf("%s has the CA's certificate but not its key %s, which is needed to sign", dir, authorityKey)
		}
		return newAuthority(dir)
	}
	if err != nil {
		return nil, err
	}
	certText, err := os.ReadFile(filepath.Join(dir, authorityCertificate))
	if err != nil {
		return nil, err
	}
	keyBlock, _ := pem.Decode(keyText)
	certBlock, _ := pem.Decode(certText)
	if keyBlock == nil || certBlock == nil {
		return nil, fmt.Errorf("%s and %s in %s are not PEM", authorityKey, authorityCertificate, dir)
	}
	a := &authority{}
	key, err := x509.ParsePKCS8PrivateKey(keyBlock.Bytes)
	if err == nil {
		a.cert, err = x509.ParseCertificate(certBlock.Bytes)
	}
	ours, ok := key.(*ecdsa.PrivateKey)
	if err == nil && (!ok || !ours.PublicKey.Equal(a.cert.PublicKey)) {
		err = errors.New("the CA's key does not match its certificate")
	}
	a.key = ours
	return a, err
}

func newAuthority(dir string) (*authority, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), crand.Reader)
	if err != nil {
		return nil, err
	}
	template := newTemplate("Lockstep's own authority", authorityYears)
	template.IsCA, template.BasicConstraintsValid, template.KeyUsage = true, true, x509.KeyUsageCertSign|x509.KeyUsageCRLSign
	raw, err := x509.CreateCertificate(crand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	cert, err := x509.ParseCertificate(raw)
	if err != nil {
		return nil, err
	}
	keyText, err := keyPEM(key)
	if err == nil {
		err = replaceFile(filepath.Join(dir, authorityKey), keyText, 0o600)
	}
	if err == nil {
		err = replaceFile(filepath.Join(dir, authorityCertificate), certPEM(raw), 0o644)
	}
	return &authority{key, cert}, err
}

// issue makes a key and a certificate for a host with several names and addresses.
func (a *authority) issue(names []string) (text []byte, ends time.Time, err error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), crand.Reader)
	if err != nil {
		return nil, ends, err
	}
	template := newTemplate(names[0], certificateYears)
	template.KeyUsage, template.ExtKeyUsage = x509.KeyUsageDigitalSignature, []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	for _, name := range names {
		if ip := net.ParseIP(name); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else if name == "" || strings.ContainsAny(name, "/ :") {
			return nil, ends, fmt.Errorf("%q is not a host name", name)
		} else {
			template.DNSNames = append(template.DNSNames, name)
		}
	}
	raw, err := x509.CreateCertificate(crand.Reader, template, a.cert, key.Public(), a.key)
	if err != nil {
		return nil, ends, err
	}
	text, err = keyPEM(key)
	return append(text, certPEM(raw)...), template.NotAfter, err
}

func newTemplate(name string, years int) *x509.Certificate {
	serial, _ := crand.Int(crand.Reader, new(big.Int).Lsh(big.NewInt(1), 127)) // never fails
	now := time.Now().UTC()
	return &x509.Certificate{
		SerialNumber: serial, Subject: pkix.Name{CommonName: name},
		NotBefore: now.Add(-time.Hour), NotAfter: now.AddDate(years, 0, 0), // clocks differ
	}
}

func certPEM(raw []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: raw})
}

func keyPEM(key *ecdsa.PrivateKey) ([]byte, error) {
	raw, err := x509.MarshalPKCS8PrivateKey(key)
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: raw}), err
}

// replaceFile writes a whole file or none: a running node may be reading the old one.
func replaceFile(name string, content []byte, mode fs.FileMode) error {
	part := name + ".tmp"
	_ = os.Remove(part) // of a run that was interrupted, perhaps with another mode
	if err := os.WriteFile(part, content, mode); err != nil {
		return err
	}
	return os.Rename(part, name)
}
