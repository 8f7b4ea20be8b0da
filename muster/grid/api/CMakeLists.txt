muster_folder(TOGETHER COLD DEPENDS grid/registry grid/descriptor/xml LIBRARIES Boost::json)
