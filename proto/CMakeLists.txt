# The messages of the protocols that the field speaks; written from their field numbers.
# First: what the libraries after it may import.
add_subdirectory(google)
add_subdirectory(protovalidate)
add_subdirectory(etcd)
add_subdirectory(grpc)
add_subdirectory(opentelemetry)
