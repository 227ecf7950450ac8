package certs

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
)

// Password is the same on all nodes that have the same secret.
type Password struct {
	Text     string
	Verifier string // what the server stores for SCRAM-SHA-256
}

// DerivePassword returns the password of a secret. Its salt is derived too, so that verifiers can be compared.
func DerivePassword(secret [32]byte) (Password, error) {
	const iterations = 4096 // PostgreSQL's default
	text, salt := hex.EncodeToString(mac(secret[:], "password")), mac(secret[:], "salt")[:16]
	salted, err := pbkdf2.Key(sha256.New, text, salt, iterations, sha256.Size)
	if err != nil {
		return Password{}, err
	}
	storedKey, serverKey := sha256.Sum256(mac(salted, "Client Key")), mac(salted, "Server Key")
	encode := base64.StdEncoding.EncodeToString
	verifier := fmt.Sprintf("SCRAM-SHA-256$%d:%s$%s:%s", iterations, encode(salt),
		encode(storedKey[:]), encode(serverKey))
	return Password{Text: text, Verifier: verifier}, nil
}

func mac(key []byte, text string) []byte {
	h := hmac.New(sha256.New, key)
	h.Write([]byte(text))
	return h.Sum(nil)
}
