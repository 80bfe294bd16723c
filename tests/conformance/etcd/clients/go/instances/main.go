// SPDX-License-Identifier: Apache-2.0

// Prints the addresses that may be called for a service, and again after each change, as docs/operate/discovery.md describes.
//
//	go_instances URL SERVICE
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"sort"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
)

type record struct {
	ID        string `json:"id"`
	Address   string `json:"address"`
	StartedAt string `json:"started_at"`
	Weight    int    `json:"weight"`
	Healthy   bool   `json:"healthy"`
}

func parse(value string) record {
	parsed := record{Weight: 1, Healthy: true}
	_ = json.Unmarshal([]byte(value), &parsed)
	return parsed
}

func addresses(keys map[string]string, service string) []string {
	var found []string
	for key, value := range keys {
		if !strings.HasPrefix(key, "/skerry/services/public/"+service+"/") {
			continue
		}
		instance := parse(value)
		setting := func(kind string) string { return "/skerry/discovery/public/" + kind + "/" + service + "/" + instance.ID }
		_, drained := keys[setting("drains")]
		verdict := parse(keys[setting("health")])
		healthy := verdict.Healthy || (verdict.StartedAt != "" && verdict.StartedAt != instance.StartedAt)
		if !drained && healthy && instance.Weight > 0 && keys[setting("weights")] != "0" {
			found = append(found, instance.Address)
		}
	}
	sort.Strings(found)
	return found
}

func main() {
	client, err := clientv3.NewFromURL(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	listing, err := client.Get(context.Background(), "/skerry/", clientv3.WithPrefix())
	if err != nil {
		log.Fatal(err)
	}
	keys := map[string]string{}
	for _, pair := range listing.Kvs {
		keys[string(pair.Key)] = string(pair.Value)
	}
	fmt.Println(addresses(keys, os.Args[2]))
	next := clientv3.WithRev(listing.Header.Revision + 1)
	for response := range client.Watch(context.Background(), "/skerry/", clientv3.WithPrefix(), next) {
		for _, event := range response.Events {
			if event.Type == clientv3.EventTypeDelete {
				delete(keys, string(event.Kv.Key))
			} else {
				keys[string(event.Kv.Key)] = string(event.Kv.Value)
			}
		}
		fmt.Println(addresses(keys, os.Args[2]))
	}
}
