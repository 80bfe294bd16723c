// SPDX-License-Identifier: Apache-2.0

// Reads and watches a configuration document as docs/build/configuration.md describes, and prints a line for each value:
// the field "limit" and the decrypted field "password", or "deleted".
//
//	SKERRY_SECRET_KEYS=KEY go_config URL[,URL...] KEY
package main

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"regexp"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
)

var secret = regexp.MustCompile(`ENC\(v1\.[0-9a-f]{8}\.([\w-]+)\)`)

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func decrypt(text string) string {
	data := must(base64.RawURLEncoding.DecodeString(secret.FindStringSubmatch(text)[1]))
	mac := hmac.New(sha256.New, must(base64.StdEncoding.DecodeString(os.Getenv("SKERRY_SECRET_KEYS"))))
	mac.Write(data[:24])
	mac.Write([]byte("skerry-config"))
	gcm := must(cipher.NewGCM(must(aes.NewCipher(mac.Sum(nil)))))
	return string(must(gcm.Open(nil, data[:12], data[24:], nil)))
}

func show(value []byte) {
	var config struct {
		Limit    int
		Password string
	}
	if err := json.Unmarshal(value, &config); err != nil {
		log.Fatal(err)
	}
	fmt.Println(config.Limit, secret.ReplaceAllStringFunc(config.Password, decrypt))
}

func main() {
	ctx := context.Background()
	client := must(clientv3.New(clientv3.Config{Endpoints: strings.Split(os.Args[1], ",")}))
	found := must(client.Get(ctx, os.Args[2]))
	for _, entry := range found.Kvs {
		show(entry.Value)
	}
	for response := range client.Watch(ctx, os.Args[2], clientv3.WithRev(found.Header.Revision+1)) {
		for _, event := range response.Events {
			if event.Type == clientv3.EventTypeDelete {
				fmt.Println("deleted")
			} else {
				show(event.Kv.Value)
			}
		}
	}
}
