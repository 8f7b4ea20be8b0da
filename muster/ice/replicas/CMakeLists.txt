muster_folder(ice_replicas TOGETHER
    DEPENDS ice/base registry
    PCH <Ice/Ice.h> <IceGrid/Admin.h> <IceGrid/Registry.h>)
