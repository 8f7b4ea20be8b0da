muster_folder(discovery TOGETHER DEPENDS receptionist)
