muster_folder(api TOGETHER DEPENDS grid/registry LIBRARIES Boost::json)
