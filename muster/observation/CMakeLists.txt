muster_folder(observation SEQUENTIAL TOGETHER DEPENDS deployment)
