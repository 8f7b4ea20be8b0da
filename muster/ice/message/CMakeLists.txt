muster_folder(TOGETHER COLD DEPENDS ice/base message TEST_LIBRARIES muster_test_slice)
