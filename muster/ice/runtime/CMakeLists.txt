# Programs link this library as muster::runtime.
muster_folder(TOGETHER COLD DEPENDS runtime ice/cluster TEST_LIBRARIES muster_test_slice)
# A weak reference alone takes nothing from an archive; see muster/runtime/ice_support.hpp.
target_link_libraries(muster_ice_runtime INTERFACE -Wl,--undefined=muster_ice_support)

# docs/reference/platforms.md names these targets, and says that they link Ice.
foreach(name IN LISTS MUSTER_PARTS_WITH_ICE)
  add_library(muster_${name}_with_ice INTERFACE)
  add_library(muster::${name} ALIAS muster_${name}_with_ice)
  set_target_properties(muster_${name}_with_ice PROPERTIES EXPORT_NAME ${name})
  target_link_libraries(muster_${name}_with_ice INTERFACE muster_${name} muster_ice_cluster)
endforeach()
