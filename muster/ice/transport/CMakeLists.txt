muster_folder(TOGETHER COLD
    DEPENDS ice/base net
    LIBRARIES muster_slice_cluster
    SHARED_TESTS ../../net/transport.test.cpp ../../net/trust.test.cpp
    PCH <Ice/Ice.h>)
