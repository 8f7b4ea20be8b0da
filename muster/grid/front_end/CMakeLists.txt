muster_folder(TOGETHER DEPENDS grid/registry LIBRARIES PkgConfig::RE2)
target_compile_definitions(muster_front_end PRIVATE MUSTER_VERSION="${PROJECT_VERSION}")
