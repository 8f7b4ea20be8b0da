muster_folder(TOGETHER COLD THREADS processes DEPENDS grid/catalog os LIBRARIES PkgConfig::XXHASH)
muster_golden(node_test)
