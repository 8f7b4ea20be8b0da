muster_folder(TOGETHER DEPENDS base)
