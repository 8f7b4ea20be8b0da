# Include paths and targets of release 0.1.0 that today's layout does not have. Programs may keep using them.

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

# An installation has these headers beside the others. A parent project finds them through muster::base, which every
# library links. Muster's own build does not see them.
if(NOT PROJECT_IS_TOP_LEVEL)
  target_include_directories(muster_base INTERFACE $<BUILD_INTERFACE:${MUSTER_FORWARDING_DIR}>)
endif()

if(TARGET muster_ice_cluster)
  foreach(name IN LISTS MUSTER_RELEASED_WITH_ICE)
    add_library(muster_${name}_with_ice INTERFACE)
    add_library(muster::${name} ALIAS muster_${name}_with_ice)
    set_target_properties(muster_${name}_with_ice PROPERTIES EXPORT_NAME ${name})
    target_link_libraries(muster_${name}_with_ice INTERFACE muster_${name} muster_ice_cluster)
  endforeach()
endif()

# muster_group(<name> part...): defines muster_<name> (alias muster::<name>), which links each muster_<name>_<part>.
function(muster_group name)
  add_library(muster_${name} INTERFACE)
  add_library(muster::${name} ALIAS muster_${name})
  set_target_properties(muster_${name} PROPERTIES EXPORT_NAME ${name})
  list(TRANSFORM ARGN PREPEND muster_${name}_)
  target_link_libraries(muster_${name} INTERFACE ${ARGN})
  set_property(GLOBAL APPEND PROPERTY MUSTER_LIBRARIES muster_${name})
endfunction()

if(MUSTER_REGISTRY)
  muster_group(os base store http daemon processes)
  if(NOT MUSTER_CORES_ONLY)
    muster_group(ice base cluster locate admin replicas nodes)
  endif()
endif()
