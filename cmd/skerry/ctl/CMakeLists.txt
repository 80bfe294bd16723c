skerry_library(cmd_ctl
  SRCS alerting_commands.cc alerts_command.cc analyze_command.cc analyze_text.cc arguments.cc
       config_arguments.cc config_command.cc config_text.cc console_commands.cc control_commands.cc conventions.cc
       ctl_command.cc dead_letter_command.cc dead_letter_text.cc discovery_arguments.cc
       discovery_command.cc discovery_text.cc gateway_command.cc keys_command.cc logs_command.cc waiting_command.cc
       project_text.cc query_command.cc replay_command.cc saga_command.cc saga_text.cc schemas_command.cc
       status_text.cc text_table.cc jobs_command.cc centre_command.cc config_input.cc group_command.cc
       catch_up_command.cc release_commands.cc profile_command.cc dead_task_command.cc config_fields.cc
  DEPS skerry::platform_collector skerry::platform_control skerry::platform_hosting skerry::platform_mcp
       skerry::platform_operations skerry::platform_settings skerry::platform_supervisor skerry::platform_terminal
       skerry::discovery skerry::etcd skerry::events skerry::http skerry::kafka skerry::saga CLI11::CLI11
  PRIVATE_DEPS skerry::auth skerry::config_centres skerry::config_store skerry::sql_mysql
  TESTS arguments_test.cc dead_letter_command_test.cc dead_letter_text_test.cc events_on_broker_test.cc
        outbox_on_broker_test.cc
        saga_command_test.cc saga_text_test.cc text_table_test.cc waiting_command_test.cc config_fields_test.cc
  ON_POSTGRES EventsOnBroker.an_operator_discards*:WaitingTasks.*
  TEST_DEPS skerry::platform_kafka skerry::disk skerry_sql_testing)
