muster_folder(TOGETHER DEPENDS grid/services)
