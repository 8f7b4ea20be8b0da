muster_folder(observation SEQUENTIAL TOGETHER DEPENDS grid/deployment)
