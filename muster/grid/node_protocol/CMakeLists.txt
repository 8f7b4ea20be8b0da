muster_folder(TOGETHER COLD DEPENDS grid/catalog)
muster_golden(node_protocol_test)
