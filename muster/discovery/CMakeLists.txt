muster_folder(TOGETHER COLD DEPENDS receptionist)
