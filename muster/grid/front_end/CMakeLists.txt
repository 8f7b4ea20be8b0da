muster_folder(TOGETHER DEPENDS grid/registry LIBRARIES PkgConfig::RE2)
