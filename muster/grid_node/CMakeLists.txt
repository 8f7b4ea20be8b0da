muster_folder(grid_node SEQUENTIAL TOGETHER DEPENDS node_protocol)
