muster_folder(observation TOGETHER DEPENDS grid/deployment)
