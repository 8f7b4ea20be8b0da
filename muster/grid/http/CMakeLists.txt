muster_folder(os_http THREADS TOGETHER ALONE http_server.cpp port_checker.cpp DEPENDS os
    LIBRARIES Boost::headers Boost::json OpenSSL::SSL)
