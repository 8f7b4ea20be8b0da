muster_folder(os_daemon THREADS TOGETHER DEPENDS os grid/settings LIBRARIES PkgConfig::CRYPT muster_spdlog muster_systemd)
