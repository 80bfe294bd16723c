add_executable(spring-pricing pricing/main.cc)
target_link_libraries(spring-pricing PRIVATE skerry::service_events)
skerry_use_pch(spring-pricing)
