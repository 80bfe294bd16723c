add_executable(compat-desk main.cc)
target_link_libraries(compat-desk PRIVATE skerry::idempotency skerry::service)
skerry_add_migrations(compat-desk FILES
  migrations/0001_tickets.sql migrations/0002_state.up.sql migrations/0002_state.down.sql)
