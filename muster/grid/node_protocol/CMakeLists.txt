muster_folder(node_protocol SEQUENTIAL TOGETHER DEPENDS grid/catalog)
muster_golden(node_protocol_test)
