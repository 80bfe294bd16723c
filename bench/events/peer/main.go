// SPDX-License-Identifier: Apache-2.0

// One stage of bench_events in Watermill. bench_events.py explains its settings.
package main

import (
	"context"
	"encoding/json"
	"log"
	"net/http"
	"os"
	"strconv"
	"time"

	"github.com/IBM/sarama"
	"github.com/ThreeDotsLabs/watermill"
	"github.com/ThreeDotsLabs/watermill-kafka/v3/pkg/kafka"
	"github.com/ThreeDotsLabs/watermill-sql/v4/pkg/sql"
	"github.com/ThreeDotsLabs/watermill/components/forwarder"
	"github.com/ThreeDotsLabs/watermill/message"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

const outboxTopic = "outbox"

var (
	name      = os.Getenv("SERVICE")
	from      = os.Getenv("FROM_TOPIC")
	to        = os.Getenv("TO_TOPIC")
	brokers   = []string{os.Getenv("BROKER")}
	logger    = watermill.NewStdLogger(false, false)
	schema    = sql.DefaultPostgreSQLSchema{SubscribeBatchSize: 250}
	marshaler = kafka.NewWithPartitioningMarshaler(func(_ string, event *message.Message) (string, error) {
		return event.Metadata.Get("key"), nil
	})
	serializable = pgx.TxOptions{IsoLevel: pgx.Serializable}
)

type step struct {
	ID int64 `json:"id"`
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// apply records the effect of a step, and passes it on through the outbox.
func apply(ctx context.Context, tx pgx.Tx, s step) error {
	if _, err := tx.Exec(ctx, "insert into effects (id) values ($1)", s.ID); err != nil || to == "" {
		return err
	}
	event := message.NewMessage(watermill.NewUUID(), must(json.Marshal(s)))
	event.Metadata.Set("key", strconv.FormatInt(s.ID, 10))
	outbox := must(sql.NewPublisher(sql.TxFromPgx(tx), sql.PublisherConfig{SchemaAdapter: schema}, logger))
	return forwarder.NewPublisher(outbox, forwarder.PublisherConfig{ForwarderTopic: outboxTopic}).Publish(to, event)
}

func addForwarder(router *message.Router, db *pgxpool.Pool) {
	outbox := must(sql.NewSubscriber(sql.BeginnerFromPgx(db), sql.SubscriberConfig{
		SchemaAdapter:    schema,
		OffsetsAdapter:   sql.DefaultPostgreSQLOffsetsAdapter{},
		InitializeSchema: true,
		PollInterval:     must(time.ParseDuration(os.Getenv("POLL_INTERVAL"))),
	}, logger))
	config := kafka.DefaultSaramaSyncPublisherConfig()
	config.Version = sarama.V2_8_0_0
	config.Producer.RequiredAcks = sarama.WaitForAll
	producer := must(kafka.NewPublisher(kafka.PublisherConfig{
		Brokers: brokers, Marshaler: marshaler, OverwriteSaramaConfig: config,
	}, logger))
	must(forwarder.NewForwarder(outbox, producer, logger, forwarder.Config{ForwarderTopic: outboxTopic, Router: router}))
}

func addHandler(router *message.Router, db *pgxpool.Pool) {
	must(db.Exec(context.Background(), "create table inbox (id text primary key, at timestamptz default now())"))
	config := kafka.DefaultSaramaSubscriberConfig()
	config.Version = sarama.V2_8_0_0
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	consumer := must(kafka.NewSubscriber(kafka.SubscriberConfig{
		Brokers: brokers, Unmarshaler: marshaler, OverwriteSaramaConfig: config, ConsumerGroup: name,
	}, logger))
	router.AddConsumerHandler(name, from, consumer, func(event *message.Message) error {
		var s step
		if err := json.Unmarshal(event.Payload, &s); err != nil {
			return err
		}
		ctx := event.Context()
		return pgx.BeginTxFunc(ctx, db, serializable, func(tx pgx.Tx) error {
			claim, err := tx.Exec(ctx, "insert into inbox (id) values ($1) on conflict do nothing", event.UUID)
			if err != nil || claim.RowsAffected() == 0 {
				return err
			}
			return apply(ctx, tx, s)
		})
	})
}

func addRoute(db *pgxpool.Pool) {
	http.HandleFunc("POST /events/{id}", func(response http.ResponseWriter, request *http.Request) {
		ctx := request.Context()
		id, err := strconv.ParseInt(request.PathValue("id"), 10, 64)
		if err == nil {
			err = pgx.BeginTxFunc(ctx, db, serializable, func(tx pgx.Tx) error { return apply(ctx, tx, step{id}) })
		}
		if err != nil {
			http.Error(response, err.Error(), http.StatusInternalServerError)
			return
		}
		response.WriteHeader(http.StatusNoContent)
	})
}

func main() {
	db := must(pgxpool.New(context.Background(), os.Getenv("DATABASE_URL")+"&pool_max_conns=10&search_path="+name))
	router := must(message.NewRouter(message.RouterConfig{}, logger))
	if to != "" {
		addForwarder(router, db)
	}
	if from == "" {
		addRoute(db)
	} else {
		addHandler(router, db)
	}
	go func() { log.Fatal(router.Run(context.Background())) }()
	<-router.Running()
	log.Fatal(http.ListenAndServe(os.Getenv("LISTEN"), nil))
}
