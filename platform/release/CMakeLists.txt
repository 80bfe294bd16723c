skerry_library(platform_release
  SRCS gates.cc ledger.cc observer.cc outcomes.cc regression.cc release_manager.cc release_request.cc rollout.cc
       silence.cc traffic_shift.cc release_settings.cc stored_folder.cc
       fleet.cc host_protocol.cc host_state.cc ssh_host.cc
  DEPS skerry::platform_dashboard_api skerry::platform_settings skerry::platform_supervisor
  PRIVATE_DEPS skerry::collector_metrics_text skerry::disk skerry::platform_backup skerry::platform_hosting
               skerry::platform_image skerry::queue
  TESTS ledger_test.cc outcomes_test.cc release_request_test.cc silence_test.cc
        traffic_shift_test.cc host_protocol_test.cc host_state_test.cc)
if(SKERRY_BUILD_TESTS)
  skerry_test(platform_regression_test SRCS regression_test.cc TIMEOUT 3600 LONG_FORM
    DEPS skerry::platform_release skerry::sim)
endif()
