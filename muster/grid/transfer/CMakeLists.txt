muster_folder(transfer TOGETHER DEPENDS grid/catalog LIBRARIES Boost::json)
