# Links Muster as your own project would. This file builds inside Muster's tree, or alone against an installed Muster
# (cmake -S examples -B build -DCMAKE_PREFIX_PATH=...). Each NAME.cpp becomes the program example-NAME.
cmake_minimum_required(VERSION 3.25)
if(NOT TARGET muster::actors)
  project(muster_examples LANGUAGES CXX)
  find_package(muster REQUIRED COMPONENTS arbiter)
endif()

add_custom_target(muster_examples)
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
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

find_package(SQLite3 REQUIRED)
target_link_libraries(example-carts PRIVATE SQLite::SQLite3)
target_link_libraries(example-leader PRIVATE muster::arbiter)
