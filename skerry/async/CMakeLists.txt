# The sources that depend on SKERRY_DEBUG. Absolute paths keep them out of unity groups, so that async_debug_test can
# link its own copies instead.
set(debug_sources
  ${CMAKE_CURRENT_SOURCE_DIR}/diagnostics/blocking_guard.cc ${CMAKE_CURRENT_SOURCE_DIR}/diagnostics/watchdog.cc)
# These read megabytes of debug information for a report or a profile. Unoptimised, that can take a minute.
set(readers symbols/dwarf_unit.cc internal/elf_file.cc symbols/line_program.cc symbols/source_places.cc)
list(TRANSFORM readers PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/)
set_source_files_properties(${readers} PROPERTIES COMPILE_OPTIONS -O2 SKIP_PRECOMPILE_HEADERS ON)

# Do not sort SRCS: the first eight are every task's hot path and form one unity group, which lets calls be inlined.
skerry_library(async
  SRCS
    internal/cancel.cc internal/channel_core.cc internal/context_values.cc internal/fiber.cc internal/promise.cc
    scope.cc internal/wait_queue.cc internal/worker.cc
    internal/biased_lock.cc internal/worker_steps.cc internal/blocking_pool.cc diagnostics/code_place.cc condition.cc
    context.cc crash_report.cc internal/frame_memory.cc internal/inspection.cc leak_check.cc internal/live_view.cc
    once.cc panic.cc diagnostics/panic_origin.cc internal/reactor.cc internal/ready_wait.cc runtime.cc rw_lock.cc
    internal/short_lock.cc diagnostics/signal_writer.cc signals.cc sleep.cc internal/symbol_name.cc sync.cc
    task_info.cc ticker.cc internal/timer_wheel.cc wait_group.cc internal/running_task.cc internal/safe_memory.cc
    internal/processors.cc internal/foreign_awaiter.cc internal/other_workers.cc internal/spare_workers.cc live.cc
    internal/running_workers.cc internal/code_modules.cc internal/module_places.cc
    internal/program_variables.cc diagnostics/thread_watch.cc internal/periodic.cc internal/freed_memory.cc
    ${readers} ${debug_sources}
  DEPS skerry::base Threads::Threads
  PRIVATE_DEPS ${CMAKE_DL_LIBS}
  TESTS blocking_test.cc broadcast_test.cc channel_ends_test.cc channel_test.cc channel_values_test.cc
        condition_test.cc context_test.cc crash_report_test.cc finally_test.cc leak_check_test.cc live_test.cc
        once_test.cc parallel_map_test.cc race_test.cc recover_test.cc runtime_test.cc rw_lock_test.cc scope_all_test.cc
        scope_test.cc select_queue_test.cc select_test.cc select_wait_test.cc signals_test.cc single_flight_test.cc
        sleep_test.cc sync_test.cc task_info_test.cc task_test.cc ticker_test.cc timeout_test.cc wait_group_test.cc
        with_test.cc internal/symbol_name_test.cc diagnostics/watchdog_test.cc internal/biased_lock_test.cc
        internal/cancel_test.cc internal/recycled_test.cc internal/timer_wheel_test.cc testing/channel_history_test.cc
        testing/channel_model_test.cc testing/channel_programs_test.cc testing/channel_stress_test.cc
        catching_test.cc long_steps_test.cc internal/processors_test.cc other_handlers_test.cc
        symbols/source_places_test.cc
  TEST_DEPS skerry::disk)
# Code that includes the headers must use the same frame allocator as the library.
if(SKERRY_SANITIZE)
  target_compile_definitions(skerry_async PUBLIC SKERRY_SANITIZED=1)
endif()
skerry_misuse_test(async SRC channel_misuse.cc)
skerry_misuse_test(async SRC task_misuse.cc)
skerry_header_samples(async SRC header_samples.cc)

if(SKERRY_BUILD_TESTS)
  skerry_test(async_workers_test
    SRCS internal/foreign_awaiter_test.cc internal/other_workers_test.cc internal/spare_workers_test.cc
         internal/gate_test.cc internal/periodic_test.cc internal/step_cost_test.cc internal/freed_memory_test.cc
    DEPS skerry::async skerry::sim)
  skerry_test(async_debug_test SRCS diagnostics/debug_checks_test.cc ${debug_sources} DEPS skerry::async)
  target_compile_definitions(async_debug_test PRIVATE SKERRY_DEBUG=1)
endif()

# Wraps the misuse cases in exactly the code that skerry_check_lifetimes puts around a source.
add_custom_target(async_lifetime_settings)
skerry_check_lifetimes(async_lifetime_settings)
get_target_property(before async_lifetime_settings UNITY_BUILD_CODE_BEFORE_INCLUDE)
get_target_property(after async_lifetime_settings UNITY_BUILD_CODE_AFTER_INCLUDE)
if(before)
  file(GENERATE OUTPUT lifetimes_begin.h CONTENT "${before}\n")
  file(GENERATE OUTPUT lifetimes_end.h CONTENT "${after}\n")
  skerry_misuse_test(async SRC lifetime_misuse.cc OPTIONS -I${CMAKE_CURRENT_BINARY_DIR} -include lifetimes_begin.h)
endif()
skerry_keep_lines_for_tests(async_test)
skerry_fuzzer(dwarf SRC symbols/dwarf_fuzzer.cc DEPS skerry::async
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/dwarf)
