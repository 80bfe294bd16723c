# What `skerry ctl` and the dashboard do with events, work queues, sagas, configuration and the gateway.
skerry_library(cmd_operations
  SRCS broker_session.cc broker_survey.cc dead_letter_admin.cc lag_watch.cc message_browser.cc message_types.cc
       message_view.cc survey_view.cc
       event_routes.cc kafka_work_queues.cc queue_routes.cc rabbitmq_work_queues.cc replies.cc gateway_admin.cc
       gateway_routes.cc operation_groups.cc
       config_routes.cc document_admin.cc line_diff.cc saga_admin.cc saga_changes.cc saga_routes.cc
  DEPS skerry::amqp skerry::cmd_text_table skerry::config_store skerry::discovery skerry::events skerry::grpc_services
       skerry::http skerry::kafka skerry::platform_dashboard_api skerry::process skerry::queue skerry::saga
  TESTS broker_survey_test.cc gateway_routes_test.cc message_view_test.cc on_demand_test.cc
  TEST_DEPS skerry::disk skerry::platform_kafka)
