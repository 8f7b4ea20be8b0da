muster_folder(message TOGETHER DEPENDS cluster LIBRARIES Boost::headers muster_ice_runtime
    TEST_LIBRARIES muster_slice muster_test_slice)
muster_golden(message_test)
