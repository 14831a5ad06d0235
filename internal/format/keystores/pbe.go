package keystores

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/des"
	"crypto/md5"
	"crypto/rc4"
	"crypto/sha1"
	"fmt"
	"hash"
	"slices"
)

// Password-based encryption. The old ciphers are broken, but stores in use still have them, and
// this package only decrypts.

const (
	oidPBES2    = "1.2.840.113549.1.5.13"
	oidJKSKey   = "1.3.6.1.4.1.42.2.17.1.1"
	oidJCEKSKey = "1.3.6.1.4.1.42.2.19.1"
)

// blockCipher is a cipher in CBC mode, or RC4 if newBlock is nil.
type blockCipher struct {
	keySize  int
	newBlock func(key []byte) (cipher.Block, error)
}

// pkcs12Ciphers are those of RFC 7292, appendix C.
var pkcs12Ciphers = map[string]blockCipher{
	"1.2.840.113549.1.12.1.1": {16, nil},
	"1.2.840.113549.1.12.1.2": {5, nil},
	"1.2.840.113549.1.12.1.3": {24, des.NewTripleDESCipher},
	"1.2.840.113549.1.12.1.4": {16, newTwoKeyTripleDES},
	"1.2.840.113549.1.12.1.5": {16, newRC2},
	"1.2.840.113549.1.12.1.6": {5, newRC2},
}

// pbes1Hashes are the schemes of RFC 8018, section 6.1, that use DES.
var pbes1Hashes = map[string]func() hash.Hash{
	"1.2.840.113549.1.5.3":  md5.New,
	"1.2.840.113549.1.5.10": sha1.New,
}

// pbes2Ciphers are those of RFC 8018, appendix B.2.
var pbes2Ciphers = map[string]blockCipher{
	"1.2.840.113549.3.7":      {24, des.NewTripleDESCipher},
	"2.16.840.1.101.3.4.1.2":  {16, aes.NewCipher},
	"2.16.840.1.101.3.4.1.22": {24, aes.NewCipher},
	"2.16.840.1.101.3.4.1.42": {32, aes.NewCipher},
}

func newTwoKeyTripleDES(key []byte) (cipher.Block, error) {
	return des.NewTripleDESCipher(slices.Concat(key, key[:8]))
}

func unsupported(algorithm element) error {
	return fmt.Errorf("algorithm %q is not supported; convert the file with keytool "+
		"-importkeystore or openssl pkcs8 -topk8", algorithm.at(0).oid())
}

// encryptedKey returns the function that decrypts an EncryptedPrivateKeyInfo (RFC 5958).
func encryptedKey(info element) func(password string) ([]byte, error) {
	return func(password string) ([]byte, error) {
		return decrypt(info.at(0), info.at(1).bytes(), password)
	}
}

// decrypt returns ErrKeyPassword if it can tell that the password is wrong.
func decrypt(algorithm element, data []byte, password string) ([]byte, error) {
	oid, params := algorithm.at(0).oid(), algorithm.at(1)
	switch oid {
	case oidJKSKey:
		return decryptJKS(data, password)
	case oidPBES2:
		c, ok := pbes2Ciphers[params.at(1, 0).oid()]
		if !ok {
			return nil, unsupported(params.at(1))
		}
		key, err := deriveKey(params.at(0), password, c.keySize)
		if err != nil {
			return nil, err
		}
		return c.decrypt(key, params.at(1, 1).bytes(), data)
	}
	salt, iterations := params.at(0).bytes(), params.at(1).int()
	if err := checkIterations(iterations); err != nil {
		return nil, err
	}
	if c, ok := pkcs12Ciphers[oid]; ok {
		key := pkcs12KDF(sha1.New, password, salt, iterations, purposeKey, c.keySize)
		iv := pkcs12KDF(sha1.New, password, salt, iterations, purposeIV, des.BlockSize)
		return c.decrypt(key, iv, data)
	}
	if newHash, ok := pbes1Hashes[oid]; ok {
		derived := rehash(newHash(), slices.Concat([]byte(password), salt), nil, iterations)
		return blockCipher{8, des.NewCipher}.decrypt(derived[:8], derived[8:16], data)
	}
	if oid == oidJCEKSKey && len(salt) == 8 {
		derived := jceksKDF(password, salt, iterations)
		return blockCipher{24, des.NewTripleDESCipher}.decrypt(derived[:24], derived[24:], data)
	}
	return nil, unsupported(algorithm)
}

func (c blockCipher) decrypt(key, iv, data []byte) ([]byte, error) {
	plain := make([]byte, len(data))
	if c.newBlock == nil {
		stream, err := rc4.NewCipher(key)
		if err != nil {
			return nil, err
		}
		stream.XORKeyStream(plain, data)
		return plain, nil
	}
	block, err := c.newBlock(key)
	if err != nil || len(iv) != block.BlockSize() || len(data) == 0 || len(data)%len(iv) != 0 {
		return nil, errCorrupt
	}
	cipher.NewCBCDecrypter(block, iv).CryptBlocks(plain, data)
	last := plain[len(plain)-1:]
	padding := int(last[0])
	if padding == 0 || padding > len(iv) || !bytes.HasSuffix(plain, bytes.Repeat(last, padding)) {
		return nil, ErrKeyPassword
	}
	return plain[:len(plain)-padding], nil
}
