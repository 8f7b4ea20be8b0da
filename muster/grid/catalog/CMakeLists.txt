muster_folder(TOGETHER BUSY DEPENDS base
    LIBRARIES muster_slice Boost::headers Boost::json EXPAT::EXPAT
    PCH <Ice/Ice.h>)
