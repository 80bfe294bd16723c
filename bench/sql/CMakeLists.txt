add_executable(sql_bench_skerry skerry_client.cc)
target_link_libraries(sql_bench_skerry PRIVATE skerry::sql_mysql)
skerry_use_pch(sql_bench_skerry)

pkg_check_modules(pqxx REQUIRED IMPORTED_TARGET libpqxx)
add_executable(sql_bench_libpqxx libpqxx_client.cc)
target_include_directories(sql_bench_libpqxx PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(sql_bench_libpqxx PRIVATE PkgConfig::pqxx Threads::Threads)

set(go ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/sql_bench_go)
add_custom_command(
  OUTPUT ${go}
  COMMAND ${Python3_EXECUTABLE} -B ${PROJECT_SOURCE_DIR}/bench/grpc/build_go_peer.py ${go}
          ${CMAKE_CURRENT_SOURCE_DIR}/go
  DEPENDS go/main.go go/mysql.go go/pgx.go go/go.mod go/go.sum
  VERBATIM)
add_custom_target(sql_bench_go_peer DEPENDS ${go})

add_executable(bench_sql bench_sql.cc)
target_link_libraries(bench_sql PRIVATE skerry_bench_support skerry::sql_testing)
target_compile_definitions(bench_sql PRIVATE
  SKERRY_MYSQL_SERVER="${PROJECT_SOURCE_DIR}/tests/conformance/mysql/mysql_server.py")
skerry_use_pch(bench_sql)
add_dependencies(bench_sql sql_bench_go_peer sql_bench_libpqxx sql_bench_skerry)
