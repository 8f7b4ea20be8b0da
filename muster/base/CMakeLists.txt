muster_folder(TOGETHER BUSY LIBRARIES fmt::fmt Boost::headers)
target_include_directories(muster_base SYSTEM PUBLIC $<BUILD_INTERFACE:${TL_EXPECTED_INCLUDE_DIR}>)
