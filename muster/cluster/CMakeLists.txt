muster_folder(TOGETHER BUSY DEPENDS actor membership gossip)
muster_golden(cluster_test)
