# Lowest first; tests/tidy/layers.py says which module may include which.
add_subdirectory(settings)
add_subdirectory(etcd)
add_subdirectory(collector)
add_subdirectory(dashboard)
add_subdirectory(gateway)
add_subdirectory(kafka)
