muster_folder(TOGETHER DEPENDS receptionist)
muster_golden(routing_test)
