skerry_library(collector_alerts
  SRCS
    templates/rule_template.cc
    alert.cc
    prometheus_values.cc
    rules/rule_file.cc
    rules/rule_group.cc
    rules/generated_rules.cc
    rules/rule_unit_tests.cc
    alert_keys/alert_settings.cc
    alert_keys/time_interval_settings.cc
    ../rule_tools.cc
    notify/alert_matchers.cc
    notify/inhibitor.cc
    notify/silences.cc
    notify/state_file.cc
    notify/alert_context.cc
    notify/dispatcher.cc
    receivers/destinations.cc
    receivers/json_poster.cc
    receivers/mail_message.cc
    receivers/message_formats.cc
    receivers/message_templates.cc
    receivers/chat_markup.cc
    receivers/smtp.cc
    receivers/alertmanager_forwarder.cc
    notify/notifier.cc
    rules/rule_manager.cc
    api/alertmanager_api.cc
    api/rules_api.cc
    api/watcher_api.cc
    alerting.cc
  DEPS skerry::collector_promql skerry::collector_settings skerry::collector_templates skerry::disk skerry::http
  PRIVATE_DEPS skerry::auth_crypto skerry::collector_logs_api skerry::schedule skerry::config skerry_re2
               skerry::platform_watch
  TESTS
    notify/dispatcher_test.cc
    notify/notifier_test.cc
    notify/silences_test.cc
    receivers/message_formats_test.cc
    receivers/message_templates_test.cc
    alert_keys/time_interval_settings_test.cc
    rules/rule_group_test.cc
    templates/rule_template_test.cc
    rules/generated_rules_test.cc
    rules/rule_manager_test.cc
  TEST_DEPS skerry::sim)

skerry_fuzzer(alerts SRC alerts_fuzzer.cc DEPS skerry::collector_alerts
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/alerts)
