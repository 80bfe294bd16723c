# Step 1 of docs/learn/tutorial.md: skerry dev examples/todo/skerry.yaml
gateway:
  openapi: true
  routes:
    - {path_prefix: /todos, service: todo}
services:
  - {name: todo, program: todo}
