muster_folder(registry TOGETHER DEPENDS config/programs replication session observation metrics PCH <Ice/Ice.h>)
