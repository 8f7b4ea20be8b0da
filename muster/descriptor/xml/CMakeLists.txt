muster_folder(descriptor_xml SEQUENTIAL TOGETHER DEPENDS descriptor LIBRARIES EXPAT::EXPAT PCH <IceGrid/Descriptor.h>)
