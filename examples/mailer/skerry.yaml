# Step 3 of docs/learn/tutorial.md: skerry dev examples/mailer/skerry.yaml
gateway:
  openapi: true
  routes:
    - {path_prefix: /todos, service: todo}
    - {path_prefix: /greetings, service: greeter}
    - {path_prefix: /tutorial.GreeterService, service: greeter}
    - {path_prefix: /mails, service: mailer}
services:
  - {name: todo, program: todo}
  - {name: greeter, program: greeter}
  - {name: mailer, program: mailer}
