muster_folder(gateway TOGETHER DEPENDS discovery grid/services)
