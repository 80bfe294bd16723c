skerry_library(auth
  SRCS identity.cc
  DEPS skerry::base)
