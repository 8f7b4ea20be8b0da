muster_folder(placement TOGETHER BUSY DEPENDS receptionist)
muster_golden(placement_test)
