muster_folder(dns TOGETHER DEPENDS grid/services LIBRARIES PkgConfig::LDNS)
