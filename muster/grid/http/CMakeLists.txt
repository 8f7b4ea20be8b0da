muster_folder(THREADS TOGETHER DEPENDS os
    LIBRARIES Boost::headers Boost::json OpenSSL::SSL)
