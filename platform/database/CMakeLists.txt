skerry_library(platform_database
  SRCS client_command.cc dev_database.cc reset.cc
  DEPS skerry::platform_backup skerry::platform_supervisor skerry::sql
  PRIVATE_DEPS skerry::platform_dev skerry::sql_mysql
  TESTS client_command_test.cc dev_database_test.cc)
