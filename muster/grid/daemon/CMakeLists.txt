muster_folder(THREADS TOGETHER DEPENDS curl net grid/trust
    ALONE settings/property_rows.cpp port_watch.cpp
    LIBRARIES Boost::headers Boost::json OpenSSL::SSL PkgConfig::CRYPT PkgConfig::PROMETHEUS muster_spdlog muster_systemd)
muster_test_path(MUSTER_DOCS ${PROJECT_SOURCE_DIR}/docs
    metrics/metrics_reference.test.cpp settings/property_reference.test.cpp)
