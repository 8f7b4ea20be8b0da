# Reads a .ice file and writes it with ["amd"] before each interface definition, so that slice2cpp generates
# asynchronous dispatch for every operation. It skips local interfaces (they are never dispatched), forward
# declarations, and interfaces that are already marked.
#
# Slice allows only one list of metadata before a definition. If the line above already has one, "amd" is added to it.

function flush() {
    if (pending_metadata != "") print pending_metadata
    pending_metadata = ""
}

# Inside a comment block nothing is a definition.
/\/\*/ { in_comment = 1 }

!in_comment && /^[ \t]*\["[^]]*\][ \t]*$/ {
    flush()
    pending_metadata = $0
    next
}

!in_comment && /^[ \t]*(\["[^]]*\][ \t]*)?interface[ \t]+[A-Za-z_]/ && !/;[ \t]*(\/\/.*)?$/ {
    line = $0
    if (line ~ /^[ \t]*\[/) {
        if (line !~ /"amd"/) sub(/\["/, "[\"amd\", \"", line)
        flush()
        print line
    } else if (pending_metadata != "") {
        if (pending_metadata !~ /"amd"/) sub(/\["/, "[\"amd\", \"", pending_metadata)
        flush()
        print line
    } else {
        print "[\"amd\"] " line
    }
    next
}

{
    flush()
    print
}

/\*\// { in_comment = 0 }

END { flush() }
