# On Eureka and Spring Cloud Config: skerry dev examples/spring/eureka.yaml
platform:
  registry: eureka://${EUREKA_ADDRESS:-127.0.0.1:8761}
  config: spring://${CONFIG_ADDRESS:-127.0.0.1:8888}?poll_interval=2s
gateway:
  routes:
    - {path_prefix: /orders, service: orders, protocol: http1}
services:
  - {name: pricing, program: spring-pricing, env: {SKERRY_PLACEHOLDER_VARIABLES: SHOP_CURRENCY}}
