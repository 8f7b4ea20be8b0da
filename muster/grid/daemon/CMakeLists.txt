muster_folder(THREADS TOGETHER COLD DEPENDS os grid/settings LIBRARIES PkgConfig::CRYPT muster_spdlog muster_systemd)
