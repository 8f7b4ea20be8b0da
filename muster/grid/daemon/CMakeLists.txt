muster_folder(THREADS TOGETHER DEPENDS curl net grid/trust
    ALONE settings/property_rows.cpp port_watch.cpp
    LIBRARIES Boost::headers Boost::json OpenSSL::SSL PkgConfig::CRYPT PkgConfig::PROMETHEUS muster_spdlog muster_systemd)
if(TARGET daemon_test)
  target_compile_definitions(daemon_test PRIVATE MUSTER_DOCS="${PROJECT_SOURCE_DIR}/docs")
endif()
