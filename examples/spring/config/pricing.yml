shop:
  unit-cents: 250
  discount-percent:
    gold: 10
---
spring.config.activate.on-profile: sale
shop.discount-percent:
  gold: 30
  standard: 20
