# The shop with logins, limits and a canary release; examples/shop/README.md shows how to sign in.
#   SHOP_ADMIN_PASSWORD=... skerry dev examples/shop/secured.yaml
gateway:
  default_access: deny
  auth:
    users:
      jwt: {issuer: shop, audience: shop, jwks_url: "http://user/.well-known/jwks.json"}
    # skerry ctl keys issue supplier --scope products:write
    partners: {api_key: true}
  routes:
    # Anyone may sign in and browse.
    - {path: /api/login, methods: [POST], service: user, auth: none, rate_limit: {requests: 30, per: 1m}}
    - {path: /.well-known/jwks.json, methods: [GET], service: user, auth: none}
    - name: catalogue
      path_prefix: /api/products
      methods: [GET]
      service: inventory
      auth: none
      # A tenth of the visitors get the new release. Edit the percentage while the shop runs.
      split: {service: inventory-canary, percent: 10, headers: {x-canary: always}}
      sticky: cookie:release
    - {path_prefix: /api/inventory, methods: [GET], service: inventory, auth: none}

    # Buyers reach only their own data. The order service checks who owns an order.
    - path_prefix: /api/orders
      methods: [GET, POST]
      service: order
      auth: users
      rate_limit: {requests: 60, per: 1m, by: subject}
    - path: /api/users/{user}
      methods: [GET, PUT]
      service: user
      auth: users
      allow: &owner [{subjects: ["{user}"]}, {roles: [admin]}]
    - path: /api/users/{user}/password
      methods: [PUT]
      service: user
      auth: users
      allow: *owner
      rate_limit: {requests: 30, per: 1m, by: subject}
    - {path: "/api/accounts/{user}", methods: [GET], service: payment, auth: users, allow: *owner}
    - {path: "/api/points/{user}", methods: [GET], service: points, auth: users, allow: *owner}

    # The back office.
    - {path_prefix: /api/payments, methods: [GET], service: payment, auth: users, allow: {roles: [admin]}}
    - {path_prefix: /api/points, methods: [GET, POST], service: points, auth: users, allow: {roles: [admin]}}
    - {path_prefix: /api/shipments, methods: [GET, POST], service: logistics, auth: users, allow: {roles: [admin]}}
    - path_prefix: /api/products
      methods: [PUT]
      service: inventory
      auth: {any_of: [users, partners]}
      allow: [{roles: [admin]}, {scopes: ["products:write"]}]

services:
  - name: user
    program: shop-user
    env: {SHOP_ADMIN_PASSWORD: "${SHOP_ADMIN_PASSWORD:?choose a password for the user admin}"}
  - {name: inventory, program: shop-inventory}
  - {name: inventory-canary, program: shop-inventory, release_of: inventory}
  - {name: payment, program: shop-payment}
  - {name: points, program: shop-points}
  - {name: logistics, program: shop-logistics}
  - {name: order, program: shop-order}
