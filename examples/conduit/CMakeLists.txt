skerry_proto_library(conduit_proto PROTOS users.proto GRPC)
add_library(conduit_api STATIC api.cc)
target_link_libraries(conduit_api PUBLIC conduit_proto skerry::auth skerry::service)
skerry_add_checks(conduit_api)
skerry_use_pch(conduit_api)

# conduit_service(NAME SOURCE MAIN MIGRATION...): the library conduit_NAME and the program conduit-NAME.
function(conduit_service name source main)
  add_library(conduit_${name} STATIC ${source})
  target_link_libraries(conduit_${name} PUBLIC conduit_api)
  skerry_add_migrations(conduit_${name} NAME ${name}_migrations FILES ${ARGN})
  add_executable(conduit-${name} ${main})
  target_link_libraries(conduit-${name} PRIVATE conduit_${name})
  skerry_use_pch(conduit_${name})
  skerry_use_pch(conduit-${name})
endfunction()

conduit_service(users users/users.cc users/main.cc users/migrations/0001_users.sql)
conduit_service(articles articles/articles.cc articles/main.cc articles/migrations/0001_articles.sql
  articles/migrations/0002_comments.postgres.sql articles/migrations/0002_comments.sqlite.sql)

if(SKERRY_BUILD_TESTS)
  skerry_test(conduit_test SRCS articles/articles_test.cc users/users_test.cc
    DEPS conduit_articles conduit_users skerry::testing_service)
endif()
