muster_folder(session TOGETHER DEPENDS grid/catalog)
