muster_folder(registry TOGETHER DEPENDS grid/settings grid/replication grid/session grid/problems grid/metrics PCH <Ice/Ice.h>)
