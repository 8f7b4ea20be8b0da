muster_folder(routing TOGETHER DEPENDS receptionist)
muster_golden(routing_test)
