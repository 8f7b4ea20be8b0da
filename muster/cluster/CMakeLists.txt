muster_folder(TOGETHER BUSY DEPENDS actor membership gossip links)
