# The overlay port builds the clone that it is in. See docs/learn/install.md.
vcpkg_check_linkage(ONLY_STATIC_LIBRARY)
get_filename_component(SOURCE_PATH "${CMAKE_CURRENT_LIST_DIR}/../../.." ABSOLUTE)
if(NOT EXISTS "${SOURCE_PATH}/skerry/base/version.h")
  message(FATAL_ERROR "This port must stay in Skerry's clone: use --overlay-ports=CLONE/packaging/vcpkg")
endif()
if(NOT EXISTS "${SOURCE_PATH}/web/dist/index.html")
  message(WARNING "The dashboard will have no page; for one, first run npm ci && npm run build in ${SOURCE_PATH}/web")
endif()

vcpkg_cmake_configure(SOURCE_PATH "${SOURCE_PATH}"
  OPTIONS -DSKERRY_BUILD_TESTS=OFF -DSKERRY_BUILD_EXAMPLES=OFF -DSKERRY_UNITY_BUILD=ON -DSKERRY_WARNINGS_AS_ERRORS=OFF)
vcpkg_cmake_install()
vcpkg_cmake_config_fixup(CONFIG_PATH lib/cmake/skerry)
vcpkg_copy_tools(TOOL_NAMES protoc-gen-skerry skerry AUTO_CLEAN)
file(REMOVE_RECURSE "${CURRENT_PACKAGES_DIR}/debug/include" "${CURRENT_PACKAGES_DIR}/debug/share")
file(INSTALL "${CMAKE_CURRENT_LIST_DIR}/usage" DESTINATION "${CURRENT_PACKAGES_DIR}/share/${PORT}")
vcpkg_install_copyright(FILE_LIST "${SOURCE_PATH}/LICENSE")
