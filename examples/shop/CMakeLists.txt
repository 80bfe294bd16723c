# The shop: six services that call each other. Each folder is a library with its tests and the program made of it.
skerry_proto_library(shop_proto ROOT proto GRPC
  PROTOS proto/events.proto proto/inventory.proto proto/logistics.proto proto/order.proto proto/payment.proto
    proto/points.proto proto/user.proto)
skerry_share_headers(shop_proto)

# What the databases are filled from stands beside the programs, where they look for it.
set(data_files)
foreach(name IN ITEMS accounts addresses products users)
  set(copy ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/shop-data/${name}.jsonl)
  add_custom_command(OUTPUT ${copy}
    COMMAND ${CMAKE_COMMAND} -E copy ${CMAKE_CURRENT_SOURCE_DIR}/data/${name}.jsonl ${copy}
    DEPENDS data/${name}.jsonl
    VERBATIM)
  list(APPEND data_files ${copy})
endforeach()
add_custom_target(shop_data DEPENDS ${data_files})

# What several services share.
add_library(shop_common STATIC fields.cc seed.cc service_database.cc)
target_include_directories(shop_common PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(shop_common PUBLIC skerry::async skerry::base skerry::events skerry::kafka skerry::sql_mysql
  PRIVATE skerry_re2)
skerry_use_pch(shop_common)

# What the services share that take part in the sagas of orders.
add_library(shop_participant STATIC accepted_requests.cc participant.cc)
target_link_libraries(shop_participant PUBLIC shop_proto shop_common skerry::saga)
skerry_use_pch(shop_participant)
if(SKERRY_BUILD_TESTS)
  skerry_test(shop_participant_test SRCS participant_fault_test.cc participant_test.cc
    DEPS shop_participant skerry::disk skerry::kafka_testing)
  target_compile_definitions(shop_participant_test PRIVATE SHOP_DATA="${CMAKE_CURRENT_SOURCE_DIR}/data")
endif()

# The programs that skerry.yaml and extended.yaml name.
add_custom_target(shop)

# shop_service(NAME SRCS file.cc ... MAIN file.cc TESTS file.cc ... [TEST_DEPS target ...]): the library shop_NAME, its
# test shop_NAME_test and the program shop-NAME.
function(shop_service name)
  cmake_parse_arguments(arg "" "MAIN" "SRCS;TESTS;TEST_DEPS" ${ARGN})
  add_library(shop_${name} STATIC ${arg_SRCS})
  target_link_libraries(shop_${name} PUBLIC shop_proto shop_common shop_participant skerry::service_events)
  skerry_use_pch(shop_${name})
  add_executable(shop-${name} ${arg_MAIN})
  target_link_libraries(shop-${name} PRIVATE shop_${name})
  skerry_use_pch(shop-${name})
  add_dependencies(shop-${name} shop_data)
  add_dependencies(shop shop-${name})
  if(SKERRY_BUILD_TESTS)
    skerry_test(shop_${name}_test SRCS ${arg_TESTS}
      DEPS shop_${name} skerry::disk skerry::kafka_testing ${arg_TEST_DEPS})
    target_compile_definitions(shop_${name}_test PRIVATE SHOP_DATA="${PROJECT_SOURCE_DIR}/examples/shop/data")
  endif()
endfunction()

add_subdirectory(user)
add_subdirectory(inventory)
add_subdirectory(payment)
add_subdirectory(points)
add_subdirectory(logistics)
add_subdirectory(order)
add_subdirectory(risk)

if(SKERRY_BUILD_TESTS)
  skerry_test(shop_simulation_test SRCS simulation_test.cc TIMEOUT 900 LONG_FORM
    DEPS shop_inventory shop_logistics shop_order shop_payment shop_points shop_user skerry::simulator)
  target_compile_definitions(shop_simulation_test PRIVATE SHOP_FOLDER="${CMAKE_CURRENT_SOURCE_DIR}"
    SKERRY_REGRESSIONS_FILE="${CMAKE_CURRENT_SOURCE_DIR}/simulation_test.seeds")
  if(NOT SKERRY_SANITIZE AND CMAKE_BUILD_TYPE MATCHES "^Rel")
    # The linker would otherwise take the unoptimised copies of shared templates from this file for the whole program.
    set_source_files_properties(simulation_test.cc PROPERTIES COMPILE_OPTIONS -O2 SKIP_PRECOMPILE_HEADERS ON)
  endif()
endif()
