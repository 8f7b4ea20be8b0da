muster_folder(base TOGETHER BUSY LIBRARIES fmt::fmt Boost::headers)
