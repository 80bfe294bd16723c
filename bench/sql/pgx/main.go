// SPDX-License-Identifier: Apache-2.0

// The workloads of bench_sql on pgx and its pool; see ../load.h.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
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

func operate(pool *pgxpool.Pool, workload string, caller, key int) error {
	ctx := context.Background()
	var p product
	switch workload {
	case "row":
		return pool.QueryRow(ctx, selectOne, key).Scan(&p.id, &p.name, &p.stock)
	case "rows", "range":
		query := selectMany
		if workload == "range" {
			query = selectRange
		}
		products := make([]product, 0, 100)
		rows, _ := pool.Query(ctx, query, key)
		_, err := pgx.ForEachRow(rows, []any{&p.id, &p.name, &p.stock}, func() error {
			products = append(products, p)
			return nil
		})
		return err
	case "transaction":
		return pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
			check(tx.QueryRow(ctx, selectOne, caller).Scan(&p.id, &p.name, &p.stock))
			_, err := tx.Exec(ctx, update, p.stock+1, caller)
			return err
		})
	}
	var batch pgx.Batch
	for i := range 10 {
		batch.Queue(update, key+i, caller)
	}
	return pool.SendBatch(ctx, &batch).Close()
}

func processorSeconds() float64 {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e9
}

func run(pool *pgxpool.Pool, workload string, duration time.Duration) string {
	latencies := make([][]time.Duration, callers)
	processorStarted, started := processorSeconds(), time.Now()
	var group sync.WaitGroup
	for caller := range callers {
		group.Go(func() {
			for key, begun := 1, time.Since(started); begun < duration; key++ {
				check(operate(pool, workload, caller, key%keys))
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
	pool, err := pgxpool.New(context.Background(), fmt.Sprintf("%s&pool_max_conns=%d", os.Args[1], callers))
	check(err)
	defer pool.Close()
	duration, err := time.ParseDuration(os.Args[3] + "s")
	check(err)
	run(pool, os.Args[2], warmUp)
	fmt.Println(run(pool, os.Args[2], duration))
}
