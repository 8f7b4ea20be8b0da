muster_folder(THREADS TOGETHER COLD DEPENDS os grid/settings
    LIBRARIES PkgConfig::CRYPT OpenSSL::Crypto muster_spdlog muster_systemd)
