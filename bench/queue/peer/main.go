// SPDX-License-Identifier: Apache-2.0
//
// queue_bench_amqp091 URL QUEUE TYPE PUBLISHERS SECONDS: the work of ../bench_queue.cc on amqp091-go.
package main

import (
	"bytes"
	"fmt"
	"log"
	"os"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
)

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func processorTime() time.Duration {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

func main() {
	url, queue, queueType := os.Args[1], os.Args[2], os.Args[3]
	publishers, seconds := must(strconv.Atoi(os.Args[4])), must(strconv.Atoi(os.Args[5]))
	publishing, consuming := must(must(amqp.Dial(url)).Channel()), must(must(amqp.Dial(url)).Channel())
	check(publishing.Confirm(false))
	must(consuming.QueueDeclare(queue, true, false, false, false, amqp.Table{"x-queue-type": queueType}))
	check(consuming.Qos(512, 0, false))
	deliveries := must(consuming.Consume(queue, "", false, false, false, false, nil))

	consumed := make([]chan struct{}, publishers)
	for index := range consumed {
		consumed[index] = make(chan struct{}, 1)
	}
	go func() {
		for delivery := range deliveries {
			check(delivery.Ack(false))
			consumed[delivery.Body[0]] <- struct{}{}
		}
	}()

	latencies := make([][]time.Duration, publishers)
	processorStart, end := processorTime(), time.Now().Add(time.Duration(seconds)*time.Second)
	var group sync.WaitGroup
	for index := range publishers {
		group.Add(1)
		go func() {
			defer group.Done()
			message := amqp.Publishing{Body: bytes.Repeat([]byte{byte(index)}, 256)}
			if queueType == "quorum" {
				message.DeliveryMode = amqp.Persistent
			}
			for start := time.Now(); start.Before(end); start = time.Now() {
				if !must(publishing.PublishWithDeferredConfirm("", queue, true, false, message)).Wait() {
					log.Fatal("the broker refused a message")
				}
				<-consumed[index]
				latencies[index] = append(latencies[index], time.Since(start))
			}
		}()
	}
	group.Wait()
	used := processorTime() - processorStart
	all := slices.Concat(latencies...)
	slices.Sort(all)
	fmt.Printf("messages %d processor %f p99 %f\n", len(all), used.Seconds(), all[len(all)*99/100].Seconds()*1000)
	must(consuming.QueueDelete(queue, false, false, false))
}
