muster_folder(TOGETHER
    DEPENDS ice/base grid/api
    PCH <Ice/Ice.h> <IceGrid/Admin.h> <IceGrid/Registry.h>)
