muster_folder(TOGETHER DEPENDS grid/services LIBRARIES PkgConfig::LDNS)
