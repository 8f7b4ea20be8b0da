muster_folder(TOGETHER DEPENDS config LIBRARIES muster_zeroc_ice OpenSSL::SSL PCH <Ice/Ice.h>)
