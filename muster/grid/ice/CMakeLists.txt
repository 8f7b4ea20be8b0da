muster_folder(TOGETHER DEPENDS grid/front_end
    LIBRARIES ${CMAKE_DL_LIBS}
    PCH <Ice/Ice.h> <IceGrid/Admin.h> <IceGrid/Registry.h>)
