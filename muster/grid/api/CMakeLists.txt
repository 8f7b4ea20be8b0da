muster_folder(api TOGETHER DEPENDS grid/registry grid/descriptor/xml LIBRARIES Boost::json)
