add_executable(bench_redis bench_redis.cc)
target_link_libraries(bench_redis PRIVATE skerry_bench_support skerry::redis hiredis)
skerry_use_pch(bench_redis)
