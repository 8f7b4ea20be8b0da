muster_folder(TOGETHER COLD DEPENDS grid/node_protocol)
