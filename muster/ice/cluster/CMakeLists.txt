muster_folder(TOGETHER COLD
    DEPENDS ice/base message net
    LIBRARIES muster_slice_cluster
    TEST_LIBRARIES muster_test_slice
    SHARED_TESTS ../../net/transport.test.cpp ../../net/trust.test.cpp
    PCH <Ice/Ice.h>)
