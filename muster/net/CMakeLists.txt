muster_folder(THREADS TOGETHER ALONE event_loop.cpp DEPENDS cluster os LIBRARIES OpenSSL::SSL)
