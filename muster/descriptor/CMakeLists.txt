muster_folder(descriptor SEQUENTIAL TOGETHER DEPENDS base slice PCH <Ice/Ice.h>)
