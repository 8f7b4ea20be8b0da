muster_folder(transfer SEQUENTIAL TOGETHER DEPENDS grid/catalog LIBRARIES Boost::json)
