# On Nacos: skerry dev examples/spring/nacos.yaml
platform:
  registry: nacos://${NACOS_ADDRESS:-127.0.0.1:8848}
  config: nacos://${NACOS_ADDRESS:-127.0.0.1:8848}?syntax=spring&shared=application
gateway:
  routes:
    - {path_prefix: /orders, service: orders, protocol: http1}
services:
  - {name: pricing, program: spring-pricing, env: {SKERRY_PLACEHOLDER_VARIABLES: SHOP_CURRENCY}}
