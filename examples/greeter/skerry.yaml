# Step 2 of docs/learn/tutorial.md: skerry dev examples/greeter/skerry.yaml
gateway:
  openapi: true
  routes:
    - {path_prefix: /todos, service: todo}
    - {path_prefix: /greetings, service: greeter}
    - {path_prefix: /tutorial.GreeterService, service: greeter}
services:
  - {name: todo, program: todo}
  - {name: greeter, program: greeter}
