muster_folder(TOGETHER BUSY LIBRARIES fmt::fmt Boost::headers ${MUSTER_BOOST_PARTS})
muster_use_expected(muster_base PUBLIC)
