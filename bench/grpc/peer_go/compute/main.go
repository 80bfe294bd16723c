// SPDX-License-Identifier: Apache-2.0

// The Go part of bench/compute: the peer on grpc-go, and the load for all servers, over one channel.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

var (
	listen   = flag.String("serve", "", "serve at this address")
	address  = flag.String("address", "", "the server; without one, the callers compute themselves")
	method   = flag.String("method", "", "a gRPC method, or an HTTP path that ends in =")
	rounds   = flag.Uint64("rounds", 0, "the work of a call")
	textFile = flag.String("texts", "", "a file whose lines are sent instead")
	callers  = flag.Int("callers", 0, "how many call again when they have their answer")
	rate     = flag.Float64("rate", 0, "calls a second that do not wait for answers")
	deadline = flag.Duration("deadline", 10*time.Second, "of each call")
	length   = flag.Duration("time", 3*time.Second, "how long to measure, after half a second of warm-up")
	probe    = flag.String("probe", "", "a method whose latency is measured beside the load")
)

func check[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func get(text string) error {
	response := check(http.Get("http://" + *address + *method + url.QueryEscape(text)))
	defer response.Body.Close()
	check(io.Copy(io.Discard, response.Body))
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return nil
}

func main() {
	flag.Parse()
	if *listen != "" {
		serve(*listen)
	}
	http.DefaultTransport = &http.Transport{MaxIdleConnsPerHost: *callers}
	channel := check(grpc.NewClient("passthrough:///"+*address, grpc.WithTransportCredentials(insecure.NewCredentials())))
	invoke := func(name string, request any) error {
		call, cancel := context.WithTimeout(context.Background(), *deadline)
		defer cancel()
		return channel.Invoke(call, name, request, new(emptypb.Empty))
	}
	var texts []string
	if *textFile != "" {
		texts = strings.Split(string(check(os.ReadFile(*textFile))), "\n")
	}

	start := time.Now().Add(500 * time.Millisecond)
	end := start.Add(*length)
	var sent, failed, millionths atomic.Int64
	once := func() {
		var err error
		number, began := int(sent.Add(1)), time.Now()
		switch {
		case *address == "":
			crunch(*rounds)
		case strings.HasSuffix(*method, "="):
			err = get(texts[number%len(texts)])
		case texts != nil:
			err = invoke(*method, wrapperspb.String(texts[number%len(texts)]))
		default:
			err = invoke(*method, wrapperspb.UInt64(*rounds))
		}
		// A call counts with the share of its time that was measured, since long calls end in bunches.
		from, to := began.Sub(start), time.Since(start)
		if err == nil {
			millionths.Add(int64(1e6 * max(0, min(to, *length)-max(from, 0)) / (to - from)))
		} else {
			failed.Add(1)
		}
	}
	// The load goes on after the end, or the last calls would be quicker than the others.
	goesOn := func() bool { return time.Since(end) < 500*time.Millisecond }
	var running sync.WaitGroup
	for range *callers {
		running.Go(func() {
			for goesOn() {
				once()
			}
		})
	}
	for due := time.Now(); *rate > 0 && goesOn(); due = due.Add(time.Duration(1e9 / *rate)) {
		time.Sleep(time.Until(due))
		running.Go(once)
	}
	latencies := []time.Duration{0}
	for time.Sleep(time.Until(start)); *probe != "" && time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		began := time.Now()
		check(0, invoke(*probe, new(emptypb.Empty)))
		latencies = append(latencies, time.Since(began))
	}
	running.Wait()
	slices.Sort(latencies)
	fmt.Printf(`{"rate": %f, "sent": %d, "failed": %d, "p99": %f}`, float64(millionths.Load())/1e6/length.Seconds(),
		sent.Load(), failed.Load(), 1e3*latencies[len(latencies)*99/100].Seconds())
}
