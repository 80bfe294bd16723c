skerry_library(platform_operations
  SRCS dead_letter_admin.cc document_admin.cc gateway_admin.cc message_view.cc operation_groups.cc printable_text.cc
       replies.cc saga_admin.cc saga_changes.cc config/config_routes.cc config/line_diff.cc events/broker_session.cc
       events/broker_survey.cc events/event_routes.cc events/lag_watch.cc events/message_browser.cc
       events/message_types.cc events/survey_view.cc gateway/gateway_routes.cc queues/kafka_work_queues.cc
       queues/queue_routes.cc queues/rabbitmq_work_queues.cc sagas/saga_routes.cc dead_letters/dead_letter_routes.cc
       admin_client.cc job_admin.cc jobs/job_routes.cc letter_filter.cc group_admin.cc waiting_view.cc
       waiting/waiting_routes.cc catch_up.cc events/message_publisher.cc work_queues.cc centre_admin.cc
       instance_admin.cc
  DEPS skerry::platform_dashboard_api skerry::platform_project skerry::amqp skerry::config_store skerry::discovery
       skerry::events skerry::grpc_services skerry::http skerry::kafka skerry::process skerry::queue skerry::saga
       skerry::schedule
  PRIVATE_DEPS skerry::config_centres skerry_re2
  TESTS queues/backlog_watch_test.cc
        message_view_test.cc printable_text_test.cc saga_admin_test.cc events/broker_survey_test.cc
        events/on_demand_test.cc gateway/gateway_routes_test.cc waiting/waiting_routes_test.cc
  TEST_DEPS skerry::disk skerry::platform_kafka)
skerry_header_samples(platform_operations SRC header_samples.cc)
