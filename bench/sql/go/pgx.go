// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

func operatePgx(pool *pgxpool.Pool, workload string, caller, key int) error {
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

func openPgx(url, workload string) operation {
	pool, err := pgxpool.New(context.Background(), fmt.Sprintf("%s&pool_max_conns=%d", url, callers))
	check(err)
	return func(caller, key int) error { return operatePgx(pool, workload, caller, key) }
}
