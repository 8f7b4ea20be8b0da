muster_folder(TOGETHER COLD DEPENDS discovery grid/services)
