muster_folder(TOGETHER DEPENDS config LIBRARIES muster_zeroc_ice PCH <Ice/Ice.h>)
