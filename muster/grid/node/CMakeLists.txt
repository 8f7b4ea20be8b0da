muster_folder(TOGETHER COLD THREADS processes DEPENDS grid/catalog os)
muster_golden(node_test)
