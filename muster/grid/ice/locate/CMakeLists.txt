muster_folder(ice_locate TOGETHER
    DEPENDS ice/base grid/registry
    TEST_LIBRARIES muster_os_base
    PCH <Ice/Ice.h> <IceGrid/Admin.h> <IceGrid/Registry.h>)
