muster_folder(services TOGETHER DEPENDS grid/observation grid/settings)
