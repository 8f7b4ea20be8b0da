muster_folder(TOGETHER DEPENDS grid/catalog)
