muster_folder(TOGETHER BUSY DEPENDS placement routing)

# The example of the guide is one of the tests.
if(TARGET testing_test)
  set(guide ${PROJECT_SOURCE_DIR}/docs/guide/actors.md)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${guide})
  file(READ ${guide} page)
  if(NOT page MATCHES "```cpp\n([^`]*TEST[^`]*)```")
    message(FATAL_ERROR "${guide} has no example with a test")
  endif()
  file(CONFIGURE OUTPUT guide.test.cpp CONTENT "@CMAKE_MATCH_1@" @ONLY)
  target_sources(testing_test PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/guide.test.cpp)
endif()
