# The library targets that this release added.
set(added amqp auth auth_crypto cache config_store config_subscription events_http events_storage events_triggers
  kafka_properties process queue redis service_events service_queue testing testing_service testing_tls)
list(TRANSFORM added PREPEND skerry::)

pkg_check_modules(libpq REQUIRED IMPORTED_TARGET libpq)
file(GLOB sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}
  ${released}/skerry/*/testing/*.cc ${released}/tests/support/*.cc)
add_library(support STATIC public_headers.cc ../13b4c32/public_headers.cc skerry/grpc/testing/echo_service.cc
  ${sources})
target_link_libraries(support PUBLIC ${libraries} ${added} echo_proto PkgConfig::libpq OpenSSL::SSL)
target_compile_definitions(support PRIVATE SKERRY_POSTGRES_BIN="${SKERRY_POSTGRES_BIN}"
  SKERRY_RABBITMQ_FILES="${released}/skerry/amqp/testing")
skerry_use_pch(support)

# The samples of the headers only compile, each on its own.
file(GLOB samples ${released}/skerry/*/header_samples.cc)
add_library(header_samples OBJECT ${samples})
target_link_libraries(header_samples PRIVATE support grpc_guide_proto events_guide_proto)
target_compile_options(header_samples PRIVATE -Wno-extra -Wno-shadow -Wno-unused)
skerry_share_headers(header_samples)

# These samples are whole services, which only compile and link.
foreach(source IN ITEMS amqp/mailer.cc config/probe_main.cc)
  cmake_path(GET source PARENT_PATH name)
  add_executable(${name}_sample ${released}/tests/conformance/${source})
  target_link_libraries(${name}_sample PRIVATE support)
  skerry_use_pch(${name}_sample)
endforeach()

guide(auth SRCS skerry/auth/guide_test.cc)
guide(testing SRCS skerry/testing/certificate_authority_test.cc skerry/testing/http_test.cc)
guide(postgres SRCS tests/conformance/postgres/guide_test.cc ONLY *)
# Of these suites, the cases that the guides quote.
guide(redis SRCS tests/conformance/redis/cache_test.cc tests/conformance/redis/client_test.cc
  ONLY *.runs_the_samples_of_the_guide *.shares_data_with_redis_cli/* *.subscribes_and_resumes_after_a_restart/*
    *.runs_pipelines_and_transactions *.sends_a_script_only_when_the_server_lacks_it *.repeats_a_watched_*)
guide(amqp SRCS tests/conformance/amqp/client_test.cc tests/conformance/amqp/queue_test.cc
  ONLY AmqpClient.guide WorkQueue.delayed_tasks_never_start_early_* WorkQueue.failing_tasks_are_retried_*)
target_compile_definitions(amqp_guide_test PRIVATE SKERRY_PIKA_PEER="" SKERRY_QUEUE_MAILER="" SKERRY_QUEUE_WORKER="")

foreach(example IN ITEMS todo greeter mailer)
  add_subdirectory(${released}/examples/${example} ${example})
endforeach()
