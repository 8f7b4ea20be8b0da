muster_folder(TOGETHER COLD
    DEPENDS grid/ice/locate grid/api grid/transfer grid/http
    TEST_LIBRARIES muster_os
    PCH <Ice/Ice.h> <IceGrid/Admin.h> <IceGrid/Registry.h>)
