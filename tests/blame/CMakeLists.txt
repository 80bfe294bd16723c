# Who is blamed for the errors of each dependency, by a handler and by a saga.
skerry_test(blame_test SRCS blame_test.cc
  DEPS skerry::disk skerry::etcd skerry::kafka skerry::redis skerry::saga skerry::sql_mysql skerry::testing_service
       skerry_grpc_testing)
