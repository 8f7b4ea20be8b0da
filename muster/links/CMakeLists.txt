muster_folder(TOGETHER BUSY DEPENDS base)
