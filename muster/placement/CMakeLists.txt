muster_folder(TOGETHER BUSY DEPENDS receptionist)
