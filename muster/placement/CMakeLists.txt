muster_folder(placement TOGETHER BUSY DEPENDS receptionist actor cluster message gossip base)
muster_golden(placement_test)
