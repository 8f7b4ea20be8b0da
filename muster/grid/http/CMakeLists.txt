muster_folder(os_http TOGETHER ALONE http_server.cpp DEPENDS os LIBRARIES Boost::headers Boost::json)
