muster_folder(os_http THREADS TOGETHER DEPENDS os
    LIBRARIES Boost::headers Boost::json OpenSSL::SSL)
