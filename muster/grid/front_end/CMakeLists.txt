muster_folder(TOGETHER DEPENDS grid/consul grid/http grid/daemon)
