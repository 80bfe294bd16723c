shop_service(inventory
  SRCS inventory.cc inventory_commands.cc inventory_routes.cc inventory_store.cc product_cache.cc product_changes.cc
    reservation.cc stock.cc set_up.cc
  MAIN main.cc
  TESTS inventory_commands_test.cc inventory_routes_test.cc inventory_store_test.cc inventory_test.cc
    product_changes_test.cc reservation_test.cc
  TEST_DEPS skerry::redis_testing)
target_link_libraries(shop_inventory PUBLIC skerry::cache)
