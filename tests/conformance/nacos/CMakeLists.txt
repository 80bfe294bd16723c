add_executable(fake-nacos fake_main.cc)
target_link_libraries(fake-nacos PRIVATE skerry::nacos_testing)
skerry_use_pch(fake-nacos)
