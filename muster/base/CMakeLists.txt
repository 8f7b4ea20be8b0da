muster_folder(TOGETHER BUSY LIBRARIES fmt::fmt Boost::headers ${MUSTER_BOOST_PARTS})
