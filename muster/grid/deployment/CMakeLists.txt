muster_folder(TOGETHER DEPENDS grid/node_protocol grid/locator)
