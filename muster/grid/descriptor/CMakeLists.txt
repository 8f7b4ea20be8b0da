muster_folder(TOGETHER DEPENDS base LIBRARIES muster_slice PCH <Ice/Ice.h>)
