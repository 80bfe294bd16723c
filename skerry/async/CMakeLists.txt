# First what every task goes through: files that are compiled as one call each other for less.
skerry_library(async
  SRCS condition.cc context.cc crash_report.cc leak_check.cc once.cc panic.cc runtime.cc rw_lock.cc scope.cc signals.cc
       sleep.cc sync.cc task_info.cc ticker.cc wait_group.cc diagnostics/blocking_guard.cc diagnostics/code_place.cc
       diagnostics/panic_origin.cc diagnostics/signal_writer.cc diagnostics/symbol_name.cc diagnostics/watchdog.cc
       internal/biased_lock.cc internal/blocking_pool.cc internal/cancel.cc internal/channel_core.cc
       internal/context_values.cc internal/fiber.cc internal/frame_memory.cc internal/inspection.cc
       internal/live_view.cc internal/promise.cc internal/reactor.cc internal/ready_wait.cc internal/short_lock.cc
       internal/timer_wheel.cc internal/wait_queue.cc internal/worker.cc internal/worker_steps.cc
  DEPS skerry::base Threads::Threads
  PRIVATE_DEPS skerry_backtrace
  TESTS blocking_test.cc broadcast_test.cc channel_ends_test.cc channel_test.cc channel_values_test.cc
        condition_test.cc context_test.cc crash_report_test.cc finally_test.cc leak_check_test.cc live_test.cc
        once_test.cc parallel_map_test.cc race_test.cc recover_test.cc runtime_test.cc rw_lock_test.cc scope_all_test.cc
        scope_test.cc select_queue_test.cc select_test.cc select_wait_test.cc signals_test.cc single_flight_test.cc
        sleep_test.cc sync_test.cc task_info_test.cc task_test.cc ticker_test.cc timeout_test.cc wait_group_test.cc
        with_test.cc diagnostics/symbol_name_test.cc diagnostics/watchdog_test.cc internal/biased_lock_test.cc
        internal/cancel_test.cc internal/recycled_test.cc internal/timer_wheel_test.cc testing/channel_history_test.cc
        testing/channel_model_test.cc testing/channel_programs_test.cc testing/channel_stress_test.cc)
# Who includes the headers takes frames from where the library does.
if(SKERRY_SANITIZE)
  target_compile_definitions(skerry_async PUBLIC SKERRY_SANITIZED=1)
endif()
skerry_misuse_test(async SRC channel_misuse.cc)
skerry_misuse_test(async SRC task_misuse.cc)
