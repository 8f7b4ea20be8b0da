muster_folder(TOGETHER DEPENDS grid/deployment)
