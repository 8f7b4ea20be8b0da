muster_folder(node_protocol TOGETHER DEPENDS grid/catalog)
muster_golden(node_protocol_test)
