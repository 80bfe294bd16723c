// SPDX-License-Identifier: Apache-2.0
//
// The two services of bench_service in Go, with net/http, grpc-go and pgx: PROGRAM front|stock. Both read PORT and
// DATABASE_URL, and front also reads STOCK_ADDRESS.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"log"
	"net"
	"net/http"
	"os"
	"strconv"
	"time"

	"github.com/hashicorp/golang-lru/v2/expirable"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"skerry.bench/service/catalogue"
)

type Product struct {
	ID    int64  `json:"id"`
	Name  string `json:"name"`
	Stock int32  `json:"stock"`
}

type Order struct {
	Product int64 `json:"product"`
	Left    int32 `json:"left"`
}

func scanProduct(row pgx.Row) (Product, error) {
	var product Product
	err := row.Scan(&product.ID, &product.Name, &product.Stock)
	return product, err
}

func readProduct(ctx context.Context, pool *pgxpool.Pool, id int64) (Product, error) {
	return scanProduct(pool.QueryRow(ctx, "select id, name, stock from products where id = $1", id))
}

func readCategory(ctx context.Context, pool *pgxpool.Pool, id int64) ([]Product, error) {
	rows, err := pool.Query(ctx, "select id, name, stock from products where category = $1 order by id", id)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (Product, error) { return scanProduct(row) })
}

func placeOrder(ctx context.Context, pool *pgxpool.Pool, id int64) (Order, error) {
	order := Order{Product: id}
	err := pgx.BeginFunc(ctx, pool, func(tx pgx.Tx) error {
		if err := tx.QueryRow(ctx, "select amount from shelves where id = $1", id).Scan(&order.Left); err != nil {
			return err
		}
		order.Left--
		if _, err := tx.Exec(ctx, "update shelves set amount = amount - 1 where id = $1", id); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, "insert into orders (product) values ($1)", id)
		return err
	})
	return order, err
}

// byID turns a function of the path's {id} into a handler that answers in JSON.
func byID[T any](answer func(context.Context, int64) (T, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		id, err := strconv.ParseInt(r.PathValue("id"), 10, 64)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		value, err := answer(r.Context(), id)
		if errors.Is(err, pgx.ErrNoRows) {
			http.NotFound(w, r)
			return
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(value)
	}
}

func serveFront(listener net.Listener, pool *pgxpool.Pool) error {
	connection, err := grpc.NewClient(os.Getenv("STOCK_ADDRESS"), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		return err
	}
	stock := catalogue.NewStockServiceClient(connection)
	cache := expirable.NewLRU[int64, Product](10_000, nil, 5*time.Minute)

	routes := http.NewServeMux()
	routes.Handle("GET /json/{id}", byID(func(_ context.Context, id int64) (Product, error) {
		return Product{id, "product", 1}, nil
	}))
	routes.Handle("GET /row/{id}", byID(func(ctx context.Context, id int64) (Product, error) {
		return readProduct(ctx, pool, id)
	}))
	routes.Handle("GET /rows/{id}", byID(func(ctx context.Context, id int64) ([]Product, error) {
		return readCategory(ctx, pool, id)
	}))
	routes.Handle("POST /transaction/{id}", byID(func(ctx context.Context, id int64) (Order, error) {
		return placeOrder(ctx, pool, id)
	}))
	routes.Handle("GET /call/{id}", byID(func(ctx context.Context, id int64) (Product, error) {
		reply, err := stock.GetStock(ctx, &catalogue.StockRequest{Id: id})
		return Product{reply.GetId(), reply.GetName(), reply.GetStock()}, err
	}))
	routes.Handle("GET /cached/{id}", byID(func(ctx context.Context, id int64) (Product, error) {
		if product, found := cache.Get(id); found {
			return product, nil
		}
		product, err := readProduct(ctx, pool, id)
		if err == nil {
			cache.Add(id, product)
		}
		return product, err
	}))
	return http.Serve(listener, routes)
}

type stockServer struct {
	catalogue.UnimplementedStockServiceServer
	pool *pgxpool.Pool
}

func (s stockServer) GetStock(ctx context.Context, request *catalogue.StockRequest) (*catalogue.StockReply, error) {
	product, err := readProduct(ctx, s.pool, request.GetId())
	if err != nil {
		return nil, err
	}
	return &catalogue.StockReply{Id: product.ID, Name: product.Name, Stock: product.Stock}, nil
}

func main() {
	config, err := pgxpool.ParseConfig(os.Getenv("DATABASE_URL"))
	if err != nil {
		log.Fatal(err)
	}
	config.MaxConns = 10
	pool, err := pgxpool.NewWithConfig(context.Background(), config)
	if err != nil {
		log.Fatal(err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:"+os.Getenv("PORT"))
	if err != nil {
		log.Fatal(err)
	}
	if os.Args[1] == "front" {
		log.Fatal(serveFront(listener, pool))
	}
	server := grpc.NewServer()
	catalogue.RegisterStockServiceServer(server, stockServer{pool: pool})
	log.Fatal(server.Serve(listener))
}
