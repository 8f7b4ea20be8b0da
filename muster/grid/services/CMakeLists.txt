muster_folder(TOGETHER DEPENDS grid/deployment grid/daemon discovery)
muster_golden(services_test)
