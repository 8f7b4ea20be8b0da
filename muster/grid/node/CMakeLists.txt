muster_folder(grid_node SEQUENTIAL TOGETHER DEPENDS grid/node_protocol)
