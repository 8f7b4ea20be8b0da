muster_folder(TOGETHER DEPENDS grid/deployment grid/daemon discovery)
