skerry_library(platform_supervisor
  SRCS activator.cc command_port.cc dev_settings.cc direct_calls.cc lag_watcher.cc launch_plan.cc listing.cc
       monitored_instance.cc prober.cc project_routes.cc service_problems.cc supervised_instance.cc
       supervised_service.cc supervisor.cc dead_instance.cc reconciliation.cc program_marks.cc control_groups.cc
       side_run.cc process_output.cc process_usage.cc usage_meter.cc tcp_sockets.cc open_ports.cc
       service_change.cc last_lines.cc launch_view.cc port_credentials.cc host_mode.cc inherited_variables.cc
  DEPS skerry::platform_child
       skerry::platform_dashboard_api skerry::platform_gateway skerry::platform_hosting skerry::platform_identity
       skerry::platform_project skerry::platform_scaling skerry::platform_terminal skerry::config skerry::discovery
       skerry::disk skerry::events skerry::kafka skerry::kafka_properties skerry::otlp skerry::process
       skerry::queue skerry::resilience skerry::schedule
  TESTS direct_calls_test.cc service_problems_test.cc supervised_instance_test.cc
        reconciliation_test.cc reconciliation_simulation_test.cc program_marks_test.cc control_groups_test.cc
        service_change_test.cc dev_settings_test.cc last_lines_test.cc launch_view_test.cc port_credentials_test.cc
        process_usage_test.cc
  TEST_DEPS skerry::sim)
skerry_header_samples(platform_supervisor SRC header_samples.cc)
