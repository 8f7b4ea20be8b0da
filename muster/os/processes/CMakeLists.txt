muster_folder(os_processes TOGETHER DEPENDS os/base grid_node)
