muster_folder(consul TOGETHER DEPENDS grid/api)
