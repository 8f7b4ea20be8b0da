muster_folder(TOGETHER DEPENDS grid/node)
