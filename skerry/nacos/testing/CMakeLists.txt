skerry_library(nacos_testing
  SRCS fake_server.cc
  DEPS skerry::nacos skerry::grpc)
