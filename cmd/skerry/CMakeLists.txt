add_subdirectory(ctl)

# `skerry gateway`, which is also installed for users' own programs (skerry/gateway/program.h).
skerry_library(gateway
  SRCS gateway/command_line.cc
  DEPS skerry::gateway_interface skerry::config_kafka_bus
  PRIVATE_DEPS skerry::platform_standalone_gateway skerry::platform_project CLI11::CLI11)

# The commands that have one source each.
skerry_library(cmd
  SRCS deploy/deploy_command.cc dev/dev_command.cc mcp/mcp_command.cc new/new_commands.cc rules/rules_command.cc
       sidecar/sidecar_command.cc triggers/triggers_command.cc check/check_command.cc schema/schema_command.cc
       backup/backup_commands.cc migrate/migrate_command.cc db/db_command.cc
       await/await_command.cc image/image_command.cc simulate/simulate_command.cc
  DEPS skerry::cmd_ctl skerry::platform_collector skerry::platform_deploy skerry::platform_image
       skerry::platform_data_move skerry::platform_simulation_launcher skerry::platform_database skerry::platform_dev
       skerry::platform_hosting skerry::platform_mcp skerry::platform_project skerry::platform_scaffold
       skerry::platform_settings skerry::platform_sidecar skerry::platform_check skerry::platform_backup CLI11::CLI11)

set(commit_source ${CMAKE_CURRENT_BINARY_DIR}/commit.cc)
add_custom_target(skerry_commit BYPRODUCTS ${commit_source} COMMENT "Reading the commit" VERBATIM
  COMMAND ${CMAKE_COMMAND} -DSOURCE=${PROJECT_SOURCE_DIR} -DOUTPUT=${commit_source}
          -P ${PROJECT_SOURCE_DIR}/cmake/write_commit.cmake)

add_executable(skerry main.cc ${commit_source})
add_dependencies(skerry skerry_commit)
target_link_libraries(skerry PRIVATE skerry::cmd skerry::cmd_ctl skerry::platform_standalone skerry::gateway
  CLI11::CLI11)
if(NOT SKERRY_SANITIZE)
  # Requests are often freed on another thread than the one that allocated them, so a registry write costs a third more
  # CPU with the C library's allocator. Sanitizers bring their own allocator.
  # skerry::profile comes first, so that heap profiles also see operator new if jemalloc is a static library.
  target_link_libraries(skerry PRIVATE skerry::profile PkgConfig::jemalloc)
endif()
skerry_use_pch(skerry)
