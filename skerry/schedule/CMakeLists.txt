skerry_library(schedule
  SRCS job.cc calendar/calendar.cc calendar/cron.cc runner/decisions.cc runner/job_reporter.cc
       runner/job_runner.cc runner/job_store.cc internal/job_routes.cc internal/scheduler.cc internal/timetable.cc
       internal/job_tables.cc
  DEPS skerry::durable skerry::http skerry::resilience skerry::sql skerry::telemetry
  TESTS calendar/calendar_test.cc runner/decisions_test.cc internal/scheduler_test.cc
  ON_POSTGRES SchedulerTest.*
  TEST_DEPS skerry::disk skerry_sql_testing)

skerry_fuzzer(calendar SRC calendar_fuzzer.cc DEPS skerry::schedule
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/calendar)
skerry_header_samples(schedule SRC header_samples.cc)
