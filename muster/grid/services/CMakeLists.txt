muster_folder(TOGETHER DEPENDS grid/observation grid/settings)
