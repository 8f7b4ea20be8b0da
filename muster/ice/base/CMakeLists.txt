muster_folder(ice_base TOGETHER DEPENDS config LIBRARIES muster_ice_runtime PCH <Ice/Ice.h>)
