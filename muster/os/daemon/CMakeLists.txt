muster_folder(os_daemon TOGETHER DEPENDS os/base config/programs LIBRARIES PkgConfig::CRYPT muster_spdlog muster_systemd)
