muster_folder(THREADS TOGETHER COLD DEPENDS os grid/node)
