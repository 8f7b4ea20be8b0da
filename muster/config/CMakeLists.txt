muster_folder(config TOGETHER ALONE hocon.test.cpp DEPENDS base)
