muster_folder(TOGETHER COLD THREADS processes DEPENDS grid/catalog grid/lineage grid/trust os LIBRARIES PkgConfig::XXHASH)
