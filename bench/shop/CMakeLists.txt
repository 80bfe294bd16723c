# Scripts, which start the programs that stand beside them in the build folder.
configure_file(bench_shop.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/bench_shop COPYONLY)
configure_file(shop_load.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/shop_load.py COPYONLY)
configure_file(shop_postgres.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/shop_postgres.py COPYONLY)
configure_file(shop_project.py ${CMAKE_RUNTIME_OUTPUT_DIRECTORY}/shop_project.py COPYONLY)
add_custom_target(bench_shop)
