# What needs more than one folder, and what looks at the repository itself.
find_package(Python3 3.14 REQUIRED COMPONENTS Interpreter)

add_subdirectory(compat)
add_subdirectory(conformance)
add_subdirectory(dev)
add_subdirectory(e2e)
add_subdirectory(fuzz)
add_subdirectory(install)
add_subdirectory(models)
add_subdirectory(page)
add_subdirectory(sim)
add_subdirectory(tidy)
