# What a user of the library writes; built and run by the tests.
add_subdirectory(async)
add_subdirectory(hello)
add_subdirectory(todo)
add_subdirectory(greeter)
add_subdirectory(mailer)
add_subdirectory(shop)
add_subdirectory(conduit)
add_subdirectory(spring)
