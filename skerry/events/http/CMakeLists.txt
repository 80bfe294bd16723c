# CloudEvents over HTTP.
skerry_library(events_http
  SRCS ../http_binding.cc ../internal/event_publisher.cc ../internal/http_events.cc delivery_status.cc
       event_receiver.cc json_format.cc ../internal/waiting_routes.cc
  DEPS skerry::events skerry::http
  TESTS ../http_binding_test.cc)
skerry_fuzzer(http_event SRC http_event_fuzzer.cc DEPS skerry::events_http
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/http_event)

# Separate, so that services do not link the reflection client.
skerry_library(events_triggers
  SRCS ../internal/trigger.cc protobuf_types.cc trigger_sender.cc
  DEPS skerry::events_http
  PRIVATE_DEPS skerry::grpc skerry_grpc_services_proto)
