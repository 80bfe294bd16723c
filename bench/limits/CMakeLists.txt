add_executable(bench_limits bench_limits.cc)
target_link_libraries(bench_limits PRIVATE skerry::platform_gateway)
skerry_use_pch(bench_limits)
