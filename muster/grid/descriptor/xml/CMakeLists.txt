muster_folder(TOGETHER COLD DEPENDS grid/descriptor LIBRARIES EXPAT::EXPAT PCH <IceGrid/Descriptor.h>)
