skerry_library(cache
  SRCS internal/hit_ratio.cc internal/untyped_cache.cc tiers/listener.cc tiers/memory_tier.cc tiers/redis_tier.cc
  DEPS skerry::redis
  TESTS cache_test.cc
  TEST_DEPS skerry::sim)
skerry_header_samples(cache SRC header_samples.cc)
