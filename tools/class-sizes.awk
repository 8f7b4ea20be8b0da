# Keeps classes from growing. Called by tools/tidy, with the list of large classes in the variable `list`.
# Prints "file:line: message" for each violation and exits with 1 if there was one.
#
# It counts the data members that are not static, and the methods that are not defaulted or deleted. A nested class
# counts for itself. It relies on clang-format, which puts a space before the brace of a body, but not of an initializer.

BEGIN {
    members_max = 25
    methods_max = 50
    while ((getline row < list) > 0) {
        ++row_number
        if (row ~ /^(#|$)/) continue
        split(row, part, " ")
        key = part[1] " " part[2]
        listed_at[key] = row_number
        listed[key, "data members"] = part[3]
        listed[key, "methods"] = part[4]
    }
}

function report(place, message) {
    print place ": " message
    failed = 1
}

# The list has "-" for a size that is within the limit.
function check_size(key, kind, size, limit, allowed, wanted) {
    allowed = key in listed_at ? listed[key, kind] : "-"
    wanted = size > limit ? size : "-"
    if (allowed != "-") limit = allowed + 0
    if (size > limit) {
        report(FILENAME ":" first_line[depth], name[depth] " has " size " " kind ", but at most " limit " are allowed; give it parts that own their state.")
    } else if (wanted != allowed) {
        report(list ":" listed_at[key], name[depth] " has only " size " " kind " now; write " wanted " here, so that it cannot grow again.")
    }
}

function end_class(key) {
    # A struct without methods is a record, such as a message or a set of options. It has no logic to take apart.
    if (methods[depth] == 0) return
    key = FILENAME " " name[depth]
    if (key in listed_at && listed[key, "data members"] listed[key, "methods"] != "--") is_found[key] = 1
    check_size(key, "data members", members[depth], members_max)
    check_size(key, "methods", methods[depth], methods_max)
}

# Leaves the words that say what a declaration is. All brackets have been emptied before.
function outline(text) {
    gsub(/(public|protected|private):|\[\]|(decltype|alignas)\(\)/, " ", text)
    gsub(/operator *[^ A-Za-z_(]+/, "operator", text)
    while (gsub(/<[^<>]*>/, "", text)) {}
    sub(/^ *(template *)?/, "", text)
    return text
}

function is_function(text) { return text ~ /^[^={]*\(/ }

function end_declaration(text) {
    text = outline(statement[depth])
    statement[depth] = ""
    if (name[depth] == "" || text ~ /^((using|typedef|friend|static_assert|enum|class|struct|union)[ (]|$)/) return
    if (is_function(text)) {
        if (text !~ /= (default|delete) *$/) ++methods[depth]
    } else if (text !~ /^(inline )?static /) {
        members[depth] += 1 + gsub(/,/, ",", text)
    }
}

function open_bracket(bracket, text, class) {
    text = bracket == "{" && statement[depth] ~ / $/ ? outline(statement[depth]) : ""
    if (text ~ /^(requires .* )?(class|struct|union) +[A-Za-z_][A-Za-z0-9_:]* +(final +)?(:.*)?$/) {
        class = text
        sub(/^(requires .* )?(class|struct|union) +/, "", class)
        sub(/ .*/, "", class)
        if (name[depth] != "") class = name[depth] "::" class
    }
    ++depth
    name[depth] = class
    is_body[depth] = is_function(text) || text ~ /^(inline )?namespace /
    first_line[depth] = FNR
    members[depth] = methods[depth] = 0
    statement[depth] = ""
}

function close_bracket(bracket) {
    if (depth == 0) return
    if (name[depth] != "") end_class()
    if (is_body[depth--]) end_declaration()
    else statement[depth] = statement[depth] (bracket == ")" ? "()" : bracket == "]" ? "[]" : "{}")
}

FNR == 1 { depth = 0; statement[0] = closer = ""; in_macro = 0 }

closer == "" && (in_macro || /^ *#/) { in_macro = /\\$/; next }

{
    rest = $0 " "
    while (rest != "") {
        # `closer` ends the comment or raw string that is open, perhaps since an earlier line.
        if (closer != "") {
            if (!(at = index(rest, closer))) break
            rest = substr(rest, at + length(closer))
            closer = ""
        }
        if (!match(rest, /[][(){};]|\/[\/*]|R"[a-zA-Z]*\(|"([^"\\]|\\.)*"|'([^'\\]|\\.)'/)) {
            statement[depth] = statement[depth] rest
            break
        }
        statement[depth] = statement[depth] substr(rest, 1, RSTART - 1)
        token = substr(rest, RSTART, RLENGTH)
        rest = token == "//" ? " " : substr(rest, RSTART + RLENGTH)
        if (token == ";") end_declaration()
        else if (token ~ /^[[({]$/) open_bracket(token)
        else if (token ~ /^[])}]$/) close_bracket(token)
        else if (token == "/*") closer = "*/"
        else if (token ~ /^R/) closer = ")" substr(token, 3, length(token) - 3) "\""
    }
}

END {
    for (key in listed_at) {
        if (!(key in is_found)) report(list ":" listed_at[key], "there is no large class " key "; remove the line.")
    }
    exit failed
}
