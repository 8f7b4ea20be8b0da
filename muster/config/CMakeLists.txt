muster_folder(TOGETHER COLD ALONE hocon.test.cpp DEPENDS base)
