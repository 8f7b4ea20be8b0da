muster_folder(grid_node TOGETHER DEPENDS grid/node_protocol)
