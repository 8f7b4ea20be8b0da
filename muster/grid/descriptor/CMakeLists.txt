muster_folder(descriptor SEQUENTIAL TOGETHER DEPENDS base LIBRARIES muster_slice PCH <Ice/Ice.h>)
