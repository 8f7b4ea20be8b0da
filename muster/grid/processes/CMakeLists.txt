muster_folder(os_processes TOGETHER DEPENDS os grid/node)
