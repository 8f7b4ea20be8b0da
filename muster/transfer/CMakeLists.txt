muster_folder(transfer SEQUENTIAL TOGETHER DEPENDS catalog LIBRARIES Boost::json)
