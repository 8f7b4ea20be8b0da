muster_folder(ice_cluster TOGETHER
    DEPENDS ice/base message
    LIBRARIES muster_slice_cluster
    TEST_LIBRARIES muster_test_slice
    PCH <Ice/Ice.h>)
