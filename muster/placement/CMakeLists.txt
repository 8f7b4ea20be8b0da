muster_folder(TOGETHER BUSY DEPENDS receptionist)
muster_golden(placement_test)
