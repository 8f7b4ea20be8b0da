# Programs link this library as muster::runtime.
muster_folder(TOGETHER COLD DEPENDS runtime ice/message ice/transport TEST_LIBRARIES muster_test_slice)
# A weak reference alone takes nothing from an archive; see muster/runtime/ice_support.hpp.
target_link_libraries(muster_ice_runtime INTERFACE -Wl,--undefined=muster_ice_support)
