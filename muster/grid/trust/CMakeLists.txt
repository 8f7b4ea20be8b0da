muster_folder(TOGETHER DEPENDS base)
muster_golden(trust_test)
