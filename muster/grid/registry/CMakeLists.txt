muster_folder(TOGETHER DEPENDS grid/settings grid/replication grid/session grid/problems grid/agents grid/metrics PCH <Ice/Ice.h>)
