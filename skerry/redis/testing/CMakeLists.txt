skerry_library(redis_testing DEPS skerry::redis skerry::test_support)
