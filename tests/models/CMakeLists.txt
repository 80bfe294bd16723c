# What the compiler says about a program's structs. Sanitizers would add nothing to it.
if(NOT SKERRY_SANITIZE)
  separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS}")
  add_test(NAME models.compile_test.py COMMAND_EXPAND_LISTS
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/compile_test.py ${CMAKE_CXX_COMPILER} ${flags}
      "-I$<JOIN:$<TARGET_PROPERTY:skerry_base,INCLUDE_DIRECTORIES>,;-I>")
endif()

skerry_test(models_modules_test SRCS modules_test.cc
  DEPS skerry::cache skerry::config skerry::events skerry::http skerry::queue skerry::saga skerry::sql)
skerry_test(models_guide_test SRCS guide_test.cc
  DEPS skerry::cache skerry::redis_testing skerry::service skerry::sql skerry::testing_service)
skerry_add_migrations(models_guide_test FILES migrations/0001_users.sql migrations/0002_add_email.sql)
