add_executable(bench_auth bench_auth.cc)
target_link_libraries(bench_auth PRIVATE skerry::auth skerry_bench_support)
skerry_use_pch(bench_auth)
