muster_folder(TOGETHER COLD DEPENDS grid/catalog LIBRARIES Boost::json)
