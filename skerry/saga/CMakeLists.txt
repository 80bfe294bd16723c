skerry_library(saga
  SRCS action.cc admin.cc barrier.cc key.cc plan.cc progress.cc runner.cc saga_state_machine.cc
       runner/loop.cc runner/metrics.cc runner/state.cc runner/table.cc runner/turn.cc
  DEPS skerry::durable skerry::resilience skerry::sql skerry::telemetry skerry::http
  PRIVATE_DEPS skerry::auth_crypto
  TESTS admin_test.cc barrier_test.cc key_test.cc runner_test.cc saga_guide_test.cc saga_simulation_test.cc
        saga_state_machine_test.cc runner/crash_test.cc runner/recovery_test.cc runner/table_test.cc
        runner/telemetry_test.cc runner/transit_test.cc
  ON_POSTGRES Runner*:SagaAdmin.*:SagaBarrier.*:SagaCrash.*:SagaGuide.*:SagaTable.*
  TEST_DEPS skerry::disk skerry_sql_testing skerry::testing_service)

skerry_fuzzer(saga SRC saga_fuzzer.cc DEPS skerry::saga CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/saga)
skerry_header_samples(saga SRC header_samples.cc)
