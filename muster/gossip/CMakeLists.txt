muster_folder(TOGETHER BUSY BUSY_TESTS DEPENDS base)
muster_golden(gossip_test)
