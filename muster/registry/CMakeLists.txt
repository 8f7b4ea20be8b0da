muster_folder(registry TOGETHER DEPENDS config_programs catalog replication locator session deployment observation metrics PCH <Ice/Ice.h>)
