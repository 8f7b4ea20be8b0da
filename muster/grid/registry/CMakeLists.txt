muster_folder(registry TOGETHER DEPENDS grid/settings grid/replication grid/session grid/observation grid/metrics PCH <Ice/Ice.h>)
