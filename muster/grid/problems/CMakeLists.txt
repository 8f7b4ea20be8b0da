muster_folder(problems TOGETHER DEPENDS grid/services)
