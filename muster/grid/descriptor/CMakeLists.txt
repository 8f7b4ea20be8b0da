muster_folder(descriptor TOGETHER DEPENDS base LIBRARIES muster_slice PCH <Ice/Ice.h>)
