muster_folder(receptionist TOGETHER BUSY DEPENDS message config)
