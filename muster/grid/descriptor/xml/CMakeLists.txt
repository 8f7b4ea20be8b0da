muster_folder(descriptor_xml TOGETHER DEPENDS grid/descriptor LIBRARIES EXPAT::EXPAT PCH <IceGrid/Descriptor.h>)
