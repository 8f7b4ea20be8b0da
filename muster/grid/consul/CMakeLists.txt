muster_folder(TOGETHER DEPENDS grid/api LIBRARIES PkgConfig::RE2)
