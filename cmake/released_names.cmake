# Include paths and targets of earlier releases that today's layout does not have. Programs may keep using them.

set(MUSTER_FORWARDING_DIR ${PROJECT_BINARY_DIR}/forwarding)

function(muster_forward_header released header)
  file(CONFIGURE OUTPUT ${MUSTER_FORWARDING_DIR}/muster/${released} CONTENT "#pragma once\n#include \"muster/${header}\"\n")
endfunction()

# muster_forward(<released folder> <folder>): for each header of muster/<folder>, generates one in
# muster/<released folder> that includes it.
function(muster_forward released folder)
  set(base ${PROJECT_SOURCE_DIR}/muster/${folder})
  file(GLOB_RECURSE headers RELATIVE ${base} ${base}/*.hpp)
  foreach(header IN LISTS headers)
    muster_forward_header(${released}/${header} ${folder}/${header})
  endforeach()
endfunction()

muster_forward_header(runtime/property_reader.hpp config/property_reader.hpp)
muster_forward(os/base os)
muster_forward(config/programs grid/settings)
muster_forward(grid_node grid/node)
foreach(folder store processes daemon http)
  muster_forward(os/${folder} grid/${folder})
endforeach()
foreach(folder descriptor catalog transfer replication locator session node_protocol deployment observation metrics
               registry ice/locate ice/admin ice/replicas ice/nodes)
  muster_forward(${folder} grid/${folder})
endforeach()

# The parsers of command lines were in muster/grid/settings. apps/ is not installed, so their headers are copied there.
if(TARGET muster_command_lines)
  foreach(path IN LISTS MUSTER_COMMAND_LINE_HEADERS)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${path})
    get_filename_component(header ${path} NAME)
    file(READ ${path} text)
    string(REGEX REPLACE "#include \"apps/([a-z_]+/)*" "#include \"muster/grid/settings/" text "${text}")
    file(CONFIGURE OUTPUT ${MUSTER_FORWARDING_DIR}/muster/grid/settings/${header} CONTENT "@text@" @ONLY)
    muster_forward_header(config/programs/${header} grid/settings/${header})
  endforeach()
endif()

# An installation has these headers beside the others. A parent project finds them through muster::base, which every
# library links. Muster's own build does not see them.
if(NOT PROJECT_IS_TOP_LEVEL)
  target_include_directories(muster_base INTERFACE $<BUILD_INTERFACE:${MUSTER_FORWARDING_DIR}>)
endif()

# muster_released_target(<name> library...): defines muster::<name>, which links the libraries muster_<library>.
function(muster_released_target name)
  set(target muster_${name})
  if(TARGET ${target})
    set(target muster_released_${name})
  endif()
  add_library(${target} INTERFACE)
  add_library(muster::${name} ALIAS ${target})
  set_target_properties(${target} PROPERTIES EXPORT_NAME ${name})
  list(TRANSFORM ARGN PREPEND muster_)
  target_link_libraries(${target} INTERFACE ${ARGN})
  set_property(GLOBAL APPEND PROPERTY MUSTER_RELEASED_TARGETS_OF_${module} ${target})
endfunction()

# A parent project also sees the targets muster_<name>. These are not promised, but stay unless a folder has the name.
add_library(muster_actors ALIAS muster_runtime)
add_library(muster_os_base ALIAS muster_os)

if(TARGET muster_ice_runtime)
  set(module muster)
  muster_released_target(runtime ice_runtime)
  foreach(name IN LISTS MUSTER_RELEASED_WITH_ICE)
    muster_released_target(${name} ${name} ice_cluster)
  endforeach()
endif()

if(TARGET muster_command_lines)
  set(module muster-registry)
  muster_released_target(config_programs command_lines)
  muster_released_target(grid_node node)
  foreach(name store http daemon processes)
    muster_released_target(os_${name} ${name})
  endforeach()
  muster_released_target(os os store http daemon processes)
  muster_released_target(ice ice_base ice_cluster ice_locate ice_admin ice_replicas ice_nodes)
endif()
