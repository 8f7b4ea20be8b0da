# Splits IceGrid/Admin.ice before its first interface. With -v part=types it writes the data types that stand there, and
# with -v part=interfaces the rest, which includes those as IceGrid/AdminTypes.ice.
#
# A compiler spends several seconds on the proxies in each unit that includes them, and most of the grid needs only the
# data types.

section == "" {
    if (part == "interfaces" && /^#include/ && !has_included++) print "#include <IceGrid/AdminTypes.ice>"
    if (part == "interfaces" || !/^#include <(Ice\/Properties|Glacier2\/Session)/) print
    if (/^[{]/) section = "types"
    next
}

section == "types" && /^interface / { section = "interfaces" }

section == part { print }

END { if (part == "types") print "}" }
