server: {address: 127.0.0.1, port: 8090}
spring:
  application.name: orders
  cloud.loadbalancer.cache.ttl: 2s
  kafka:
    bootstrap-servers: ${KAFKA_ADDRESS:127.0.0.1:9092}
    consumer: {group-id: orders, auto-offset-reset: earliest}
    listener.observation-enabled: true
management:
  endpoints.web.exposure.include: health,refresh
  tracing.sampling.probability: 1
  otlp.tracing.endpoint: ${OTLP_URL:http://127.0.0.1:4318}/v1/traces
---
spring.config:
  activate.on-profile: eureka
  import: configserver:http://${CONFIG_ADDRESS:127.0.0.1:8888}
eureka:
  instance: {hostname: 127.0.0.1, ip-address: 127.0.0.1}
  client:
    service-url.defaultZone: http://${EUREKA_ADDRESS:127.0.0.1:8761}/eureka/
    registry-fetch-interval-seconds: 2
---
spring:
  config:
    activate.on-profile: nacos
    import: nacos:application.yml
  cloud.nacos:
    server-addr: ${NACOS_ADDRESS:127.0.0.1:8848}
    discovery.ip: 127.0.0.1
