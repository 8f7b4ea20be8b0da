muster_folder(deployment SEQUENTIAL TOGETHER DEPENDS grid/node_protocol grid/locator)
