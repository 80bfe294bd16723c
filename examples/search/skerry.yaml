# ./dev run search, which sets the variables by start.sh
gateway:
  routes:
    - {path_prefix: /api, service: catalogue}
    - {path: /, service: web}
services:
  - name: embed
    program: search-embed
    env: {SEARCH_MODEL: "${SEARCH_MODEL}"}
  - name: index
    program: search-index
    slots: 2
    depends_on: [embed]
  - name: catalogue
    program: search-catalogue
    instances: 2
    depends_on: [postgres, index]
    env:
      SKERRY_DATABASE: postgres://search:${SEARCH_PASSWORD}@127.0.0.1:${SEARCH_POSTGRES_PORT:-15432}/postgres
      SEARCH_PRODUCTS: ${SEARCH_PRODUCTS}
      SEARCH_RATES: https://127.0.0.1:${SEARCH_PARTNER_PORT:-18443}/rates
      SSL_CERT_FILE: ${SEARCH_STATE}/partner.crt
  - name: web
    command: [python3, web.py]

  # These two stand for a database server and another company.
  - name: postgres
    command: [./postgres.sh, "${SEARCH_STATE}"]
    port: ${SEARCH_POSTGRES_PORT:-15432}
  - name: partner
    command: [python3, partner.py, "${SEARCH_STATE}"]
    port: ${SEARCH_PARTNER_PORT:-18443}
