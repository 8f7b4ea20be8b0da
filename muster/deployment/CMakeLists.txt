muster_folder(deployment SEQUENTIAL TOGETHER DEPENDS node_protocol locator)
