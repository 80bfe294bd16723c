// SPDX-License-Identifier: Apache-2.0

// The workloads of bench_sql on pgx or go-sql-driver/mysql, chosen by the URL; see ../load.h.
package main

import (
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

const (
	callers     = 16
	keys        = 9900
	warmUp      = 500 * time.Millisecond
	selectOne   = "select id, name, stock from products where id = $1"
	selectMany  = "select id, name, stock from products where id >= $1 order by id limit 100"
	selectRange = "select id, name, stock from products where id >= $1 and id < $1 + 100"
	update      = "update products set stock = $1 where id = $2"
)

type product struct {
	id    int64
	name  string
	stock int32
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

type operation func(caller, key int) error

func processorSeconds() float64 {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e9
}

func run(operate operation, duration time.Duration) string {
	latencies := make([][]time.Duration, callers)
	processorStarted, started := processorSeconds(), time.Now()
	var group sync.WaitGroup
	for caller := range callers {
		group.Go(func() {
			for key, begun := 1, time.Since(started); begun < duration; key++ {
				check(operate(caller, key%keys))
				now := time.Since(started)
				latencies[caller] = append(latencies[caller], now-begun)
				begun = now
			}
		})
	}
	group.Wait()
	processor, elapsed := processorSeconds()-processorStarted, time.Since(started).Seconds()
	all := slices.Concat(latencies...)
	slices.Sort(all)
	count := float64(len(all))
	return fmt.Sprintf("per_cpu=%f per_second=%f p99=%d", count/processor, count/elapsed,
		all[len(all)*99/100].Microseconds())
}

func main() {
	open := openPgx
	if strings.HasPrefix(os.Args[1], "mysql:") {
		open = openMysql
	}
	operate := open(os.Args[1], os.Args[2])
	duration, err := time.ParseDuration(os.Args[3] + "s")
	check(err)
	run(operate, warmUp)
	fmt.Println(run(operate, duration))
}
