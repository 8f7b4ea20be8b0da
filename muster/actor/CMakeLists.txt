muster_folder(TOGETHER DEPENDS base LIBRARIES Boost::headers ALONE chaos.test.cpp)
