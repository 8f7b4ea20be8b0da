muster_folder(descriptor_xml SEQUENTIAL TOGETHER DEPENDS grid/descriptor LIBRARIES EXPAT::EXPAT PCH <IceGrid/Descriptor.h>)
