muster_folder(TOGETHER BUSY DEPENDS actor membership gossip links)
muster_golden(cluster_test)
