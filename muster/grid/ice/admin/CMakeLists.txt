muster_folder(ice_admin TOGETHER
    DEPENDS grid/ice/locate grid/api grid/transfer
    TEST_LIBRARIES muster_os_base
    PCH <Ice/Ice.h> <IceGrid/Admin.h> <IceGrid/Registry.h>)
