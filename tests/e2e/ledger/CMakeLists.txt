# A service for tests/conformance/kafka/delivery_test.py.
add_executable(e2e-ledger main.cc)
target_include_directories(e2e-ledger PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(e2e-ledger PRIVATE skerry::service_events)
skerry_use_pch(e2e-ledger)
add_dependencies(e2e_programs e2e-ledger)

skerry_event_contract(ledger_events CONTRACT events.json HEADERS entry.h TYPES ledger::Entry)
