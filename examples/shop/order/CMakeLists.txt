shop_service(order
  SRCS catalogue.cc downstream.cc events_flow.cc new_order.cc order_mails.cc order_routes.cc order_rows.cc
    order_saga.cc order_schema.cc order_store.cc orders.cc ownership.cc recovery.cc sync_flow.cc set_up.cc
  MAIN main.cc
  TESTS catalogue_test.cc events_flow_fault_test.cc events_flow_test.cc keyed_mutex_test.cc new_order_test.cc
    order_config_test.cc order_routes_test.cc order_store_test.cc orders_test.cc recovery_test.cc refusal_test.cc
  TEST_DEPS shop_inventory shop_logistics shop_payment shop_points shop_user)
target_link_libraries(shop_order PUBLIC skerry::auth skerry::saga skerry::service_queue)
if(NOT SKERRY_SANITIZE)
  # SQLite allocates and frees a large block in every transaction, which defeats the C library's caches of small ones.
  # skerry::profile comes first, so that heap profiles also see operator new if jemalloc is a static library.
  target_link_libraries(shop-order PRIVATE skerry::profile PkgConfig::jemalloc)
endif()
