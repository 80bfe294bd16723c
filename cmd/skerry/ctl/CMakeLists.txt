skerry_library(cmd_text_table SRCS text_table.cc DEPS skerry::base)

# `skerry ctl`.
skerry_library(cmd_ctl
  SRCS arguments.cc conventions.cc ctl_command.cc dead_letter_command.cc dead_letter_text.cc saga_command.cc
       saga_text.cc
       gateway_command.cc keys_command.cc targets.cc
       query_command.cc
       config_arguments.cc config_command.cc config_text.cc
       analyze_command.cc analyze_text.cc
       discovery_arguments.cc discovery_command.cc discovery_text.cc logs_command.cc
       dashboard_client.cc
       broker_command.cc replay_command.cc schemas_command.cc outbox_command.cc
  DEPS skerry::cmd skerry::discovery skerry::etcd skerry::events skerry::http skerry::kafka skerry::saga CLI11::CLI11
  PRIVATE_DEPS skerry::auth skerry::config_store
  TESTS arguments_test.cc dead_letter_command_test.cc dead_letter_text_test.cc saga_admin_test.cc saga_command_test.cc
        saga_text_test.cc targets_test.cc text_table_test.cc events_on_broker_test.cc
  ON_POSTGRES EventsOnBroker.an_operator_discards*
  TEST_DEPS skerry::platform_kafka skerry::disk skerry_sql_testing)
