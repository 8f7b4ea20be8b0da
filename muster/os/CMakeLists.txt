muster_folder(THREADS TOGETHER
    ALONE strand.test.cpp
    DEPENDS config actor
    LIBRARIES Boost::headers Threads::Threads)
