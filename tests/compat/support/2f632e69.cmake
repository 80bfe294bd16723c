# The library targets that this release added for users.
foreach(name IN ITEMS config_kafka_bus gateway idempotency profile protovalidate schedule simulator sql_mysql
    testing_auth testing_queue)
  if(NOT TARGET skerry::${name})
    message(SEND_ERROR "the package has lost the target skerry::${name}")
  endif()
endforeach()

# The headers and their samples only compile.
file(GLOB samples ${released}/skerry/*/header_samples.cc)
add_library(header_samples OBJECT ${released}/public_headers.cc ${samples})
target_link_libraries(header_samples PRIVATE ${libraries} echo_proto)
target_compile_options(header_samples PRIVATE -Wno-extra -Wno-shadow -Wno-unused)
skerry_share_headers(header_samples)

add_subdirectory(${released}/desk desk)
