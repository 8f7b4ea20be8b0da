muster_folder(TOGETHER
    DEPENDS ice/base grid/registry
    TEST_LIBRARIES muster_os
    PCH <Ice/Ice.h> <IceGrid/Admin.h> <IceGrid/Registry.h>)
