muster_folder(TOGETHER BUSY DEPENDS base)
muster_golden(links_test)
