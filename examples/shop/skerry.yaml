# The shop: `skerry dev examples/shop/skerry.yaml` starts it together with the platform.

# Each service keeps its data in an SQLite file. This line moves them to PostgreSQL, with a schema for each:
# platform: {database: "postgres://shop:${SHOP_DATABASE_PASSWORD}@127.0.0.1/shop"}
# And this one to MySQL or MariaDB, with a database for each:
# platform: {database: "mysql://shop:${SHOP_DATABASE_PASSWORD}@127.0.0.1?database-prefix=shop_"}
gateway:
  # GET /openapi.json describes the APIs behind these routes.
  openapi: true
  routes:
    - {path_prefix: /api/users, methods: [GET, PUT], service: user}
    - {path_prefix: /api/inventory, methods: [GET], service: inventory}
    - {path_prefix: /api/products, methods: [GET, PUT], service: inventory}
    - {path_prefix: /api/orders, methods: [GET, POST], service: order}
    - {path_prefix: /api/accounts, methods: [GET], service: payment}
    - {path_prefix: /api/payments, methods: [GET], service: payment}
    - {path_prefix: /api/points, methods: [GET, POST], service: points}
    - {path_prefix: /api/shipments, methods: [GET, POST], service: logistics}

services:
  - {name: user, program: shop-user}
  # Both instances share one database.
  - {name: inventory, program: shop-inventory, instances: 2}
  - {name: payment, program: shop-payment}
  - {name: points, program: shop-points}
  - {name: logistics, program: shop-logistics}
  # This configuration can be changed at run time, as can the other services' processing_time_ms:
  #   etcdctl put /skerry/config/public/shop/order '{"max_items": 5}'
  # Switch to events mode, which accepts orders immediately:
  #   etcdctl put /skerry/config/public/shop/order '{"mode": "events"}'
  - name: order
    program: shop-order
    config: {mode: sync, downstream_timeout_ms: 2000, max_items: 50}
