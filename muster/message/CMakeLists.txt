# ice/cluster defines the functions of ice_values.hpp. Only messages with Slice types call them.
muster_folder(TOGETHER DEPENDS cluster LIBRARIES Boost::headers
    TEST_LIBRARIES muster_ice_cluster muster_slice muster_test_slice)
muster_golden(message_test)
