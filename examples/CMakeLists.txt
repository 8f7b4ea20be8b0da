# Links Muster as your own project would. This file builds inside Muster's tree, or alone against an installed Muster
# (cmake -S examples -B build -DCMAKE_PREFIX_PATH=...). Each NAME.cpp becomes the program example-NAME.
cmake_minimum_required(VERSION 4.4)
if(NOT TARGET muster::actors)
  project(muster_examples LANGUAGES CXX)
  find_package(muster REQUIRED OPTIONAL_COMPONENTS arbiter client)
endif()

add_custom_target(muster_examples)
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
if(NOT TARGET muster::arbiter)
  list(FILTER sources EXCLUDE REGEX "/(follow|leader|offer|shop)\\.cpp$")
endif()
foreach(source IN LISTS sources)
  get_filename_component(name ${source} NAME_WE)
  add_executable(example-${name} ${source})
  add_dependencies(muster_examples example-${name})
  target_link_libraries(example-${name} PRIVATE muster::actors)
  if(TARGET muster_warnings)
    target_link_libraries(example-${name} PRIVATE muster_warnings)
  endif()
  target_include_directories(example-${name} PRIVATE ${CMAKE_CURRENT_SOURCE_DIR}/..)
endforeach()

add_subdirectory(gateway)

find_package(SQLite3 REQUIRED)
target_link_libraries(example-carts PRIVATE $<IF:$<TARGET_EXISTS:SQLite3::SQLite3>,SQLite3::SQLite3,SQLite::SQLite3>)
if(TARGET muster::arbiter) # muster::client exists with it
  target_link_libraries(example-leader PRIVATE muster::arbiter)
  foreach(name follow offer shop)
    target_link_libraries(example-${name} PRIVATE muster::client)
  endforeach()
endif()
