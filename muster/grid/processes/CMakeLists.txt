muster_folder(os_processes THREADS TOGETHER DEPENDS os grid/node)
