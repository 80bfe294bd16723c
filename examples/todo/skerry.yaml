# Step 1 of docs/learn/tutorial.md: skerry dev examples/todo/skerry.yaml
gateway:
  trusted_headers: [x-forwarded-for, x-forwarded-proto]
  defaults: {preserve_host: true}
  openapi: true
  routes:
    - {path_prefix: /todos, service: todo}
services:
  - {name: todo, program: todo}
