muster_folder(os_base THREADS TOGETHER
    ALONE strand.test.cpp
    DEPENDS config actor
    LIBRARIES Boost::headers Threads::Threads)
