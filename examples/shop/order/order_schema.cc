// SPDX-License-Identifier: Apache-2.0
#include "examples/shop/order/order_schema.h"

#include "examples/shop/service_database.h"

namespace shop {

namespace {

constexpr const char* kOrders = R"(
  create table orders (
    order_id       text primary key,
    user_id        text not null,
    state          text not null check (state in ('pending', 'confirmed', 'cancelled')),
    total_cents    integer not null,
    created_at_ms  integer not null,
    stock_returned integer not null default 0
  ) strict, without rowid;
  create index orders_unsettled on orders (order_id)
    where state = 'pending' or (state = 'cancelled' and stock_returned = 0);
  create table order_items (
    order_id    text not null references orders (order_id) on delete cascade,
    position    integer not null,
    sku         text not null,
    name        text not null,
    quantity    integer not null check (quantity >= 1),
    price_cents integer not null,
    primary key (order_id, position)
  ) strict, without rowid;
  create table idempotency_keys (
    idempotency_key text primary key,
    request         text not null,
    order_id        text not null unique references orders (order_id) on delete cascade
  ) strict, without rowid;
)";

// Adds steps besides stock, each compensated separately. Changing a table with a CHECK constraint means rebuilding it;
// referencing tables are rebuilt too, since dropping the old table would cascade to their rows.
constexpr const char* kSteps = R"(
  create table new_orders (
    order_id      text primary key,
    user_id       text not null,
    state         text not null,
    total_cents   integer not null,
    created_at_ms integer not null,
    begun         integer not null,
    reason        text not null default ''
  ) strict, without rowid;
  insert into new_orders (order_id, user_id, state, total_cents, created_at_ms, begun, reason)
    select order_id, user_id, iif(state = 'confirmed', 'completed', state), total_cents, created_at_ms,
           iif(stock_returned = 1, 0, 1), iif(state = 'cancelled', 'cancelled on request', '')
    from orders;
  create table new_order_items (
    order_id    text not null references new_orders (order_id) on delete cascade,
    position    integer not null,
    sku         text not null,
    name        text not null,
    quantity    integer not null check (quantity >= 1),
    price_cents integer not null,
    primary key (order_id, position)
  ) strict, without rowid;
  insert into new_order_items select order_id, position, sku, name, quantity, price_cents from order_items;
  create table new_idempotency_keys (
    idempotency_key text primary key,
    request         text not null,
    order_id        text not null unique references new_orders (order_id) on delete cascade
  ) strict, without rowid;
  insert into new_idempotency_keys select idempotency_key, request, order_id from idempotency_keys;
  drop table idempotency_keys;
  drop table order_items;
  drop table orders;
  alter table new_orders rename to orders;
  alter table new_order_items rename to order_items;
  alter table new_idempotency_keys rename to idempotency_keys;
  create index orders_unsettled on orders (order_id)
    where state = 'pending' or (state = 'cancelled' and begun <> 0);
)";

// No PostgreSQL database has orders in the first format.
constexpr const char* kPostgresSteps = R"(
  alter table orders drop constraint orders_state_check, drop column stock_returned,
    add column begun bigint not null, add column reason text not null default '';
  create index orders_unsettled on orders (order_id)
    where state = 'pending' or (state = 'cancelled' and begun <> 0);
)";

// On MySQL, the first migration creates the second format.
constexpr const char* kMysqlOrders = R"(
  create table orders (
    order_id      text primary key,
    user_id       text not null,
    state         text not null,
    total_cents   integer not null,
    created_at_ms integer not null,
    begun         integer not null,
    reason        text not null default ''
  );
)";
constexpr const char* kMysqlSteps = "create index orders_unsettled on orders (state, begun)";

constexpr const char* kTraces = "alter table orders add column traceparent text not null default ''";

// `mode` is how the order was made, `version` the sequence of the last event about it.
constexpr const char* kEvents = R"(
  alter table orders add column mode text not null default 'sync';
  alter table orders add column version integer not null default 0;
  create table known_users (
    user_id text primary key
  ) strict, without rowid;
  create table known_products (
    sku         text primary key,
    name        text not null,
    price_cents integer not null
  ) strict, without rowid;
)";

// `mailed` is the state that the last queued mail announced. Orders that have already ended get no mail.
constexpr const char* kMails = R"(
  alter table orders add column mailed text not null default '';
  update orders set mailed = state where state in ('completed', 'cancelled');
  create index orders_owing_mail on orders (created_at_ms)
    where state in ('completed', 'cancelled') and mailed <> state;
  create table sent_mails (
    order_id  text not null,
    subject   text not null,
    recipient text not null,
    body      text not null,
    primary key (order_id, subject)
  );
)";

}  // namespace

std::vector<skerry::sql::Migration> order_migrations() {
  skerry::sql::Migration orders = migration(1, "orders", kOrders);
  orders.mysql_script = for_mysql(kMysqlOrders + orders.script.substr(orders.script.find("create table order_items")));
  return {orders,
          {2, "steps", kSteps, kPostgresSteps, kMysqlSteps},
          migration(3, "events", kEvents),
          {4, "abandoned", "alter table orders add column abandoned integer not null default 0"},
          {5, "mails", kMails, "", for_mysql(kMails)},
          {6, "traces", kTraces, "", for_mysql(kTraces)}};
}

}  // namespace shop
