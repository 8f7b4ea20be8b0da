muster_folder(TOGETHER COLD DEPENDS runtime ice/cluster TEST_LIBRARIES muster_test_slice)
# A weak reference alone takes nothing from an archive; see muster/runtime/ice_support.hpp.
target_link_libraries(muster_ice_runtime INTERFACE -Wl,--undefined=muster_ice_support)
