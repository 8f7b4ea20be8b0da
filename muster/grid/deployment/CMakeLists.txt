muster_folder(deployment TOGETHER DEPENDS grid/node_protocol grid/locator)
