shop_service(logistics
  SRCS logistics.cc logistics_commands.cc shipment_store.cc set_up.cc
  MAIN main.cc
  TESTS logistics_commands_test.cc logistics_events_test.cc logistics_test.cc shipment_store_test.cc)
