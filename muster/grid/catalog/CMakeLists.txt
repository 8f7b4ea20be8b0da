muster_folder(TOGETHER BUSY DEPENDS grid/descriptor LIBRARIES Boost::headers PCH <Ice/Ice.h>)
