muster_folder(os_processes TOGETHER DEPENDS os_base grid_node)
