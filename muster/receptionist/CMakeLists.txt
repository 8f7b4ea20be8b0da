muster_folder(TOGETHER BUSY DEPENDS message config)
