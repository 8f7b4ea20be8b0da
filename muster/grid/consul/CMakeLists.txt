muster_folder(TOGETHER DEPENDS grid/api)
