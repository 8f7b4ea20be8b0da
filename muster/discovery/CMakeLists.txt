muster_folder(TOGETHER COLD DEPENDS receptionist)
muster_golden(discovery_test)
