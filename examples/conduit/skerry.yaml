# CONDUIT_SECRET=$(openssl rand -hex 32) skerry dev examples/conduit/skerry.yaml
platform:
  database: ${DATABASE_URL:-}
gateway:
  defaults:
    cors: {origins: ["*"], methods: [GET, POST, PUT, DELETE], allowed_headers: [authorization, content-type]}
  openapi: true
  routes:
    - {path: /api/user, service: users}
    - {path_prefix: /api/users, service: users}
    - {path_prefix: /api/profiles, service: users}
    - {path_prefix: /api/articles, service: articles}
    - {path: /api/tags, service: articles}
services:
  - {name: users, program: conduit-users, env: {CONDUIT_SECRET: "${CONDUIT_SECRET}"}}
  - {name: articles, program: conduit-articles, env: {CONDUIT_SECRET: "${CONDUIT_SECRET}"}}
