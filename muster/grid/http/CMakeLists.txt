muster_folder(THREADS TOGETHER DEPENDS curl
    LIBRARIES Boost::headers Boost::json OpenSSL::SSL)
