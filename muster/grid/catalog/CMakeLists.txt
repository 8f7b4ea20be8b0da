muster_folder(catalog TOGETHER BUSY DEPENDS grid/descriptor LIBRARIES Boost::headers PCH <Ice/Ice.h>)
