muster_folder(TOGETHER COLD DEPENDS grid/ice/locate grid/node PCH <Ice/Ice.h>)
