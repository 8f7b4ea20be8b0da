muster_folder(problems TOGETHER DEPENDS grid/observation)
