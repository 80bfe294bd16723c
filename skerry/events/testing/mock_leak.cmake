# Read by CTest. librdkafka's mock brokers lack DeleteRecords, and a client that learns this never frees one of its
# queues. These cases delete resolved dead letters. Only the slow unwinder finds the function to suppress.
set_tests_properties(
  events_test.BusTest.discards_dead_letters_and_counts_the_queues
  events_test.BusTest.writes_lists_and_redrives_a_dead_letter
  events_test.Guide.samples_take_orders_from_accepted_to_paid_despite_failure
  PROPERTIES ENVIRONMENT "LSAN_OPTIONS=fast_unwind_on_malloc=0:suppressions=${CMAKE_CURRENT_LIST_DIR}/mock_leak.txt")
