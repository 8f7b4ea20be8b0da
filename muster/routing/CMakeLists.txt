muster_folder(TOGETHER DEPENDS receptionist)
