# Checks the house rules in one pass over many sources. Called by tools/tidy, which explains them.
# Prints "file:line: message" for each violation and exits with 1 if there was one.

function add_words(list, set, i, n, part) {
    n = split(list, part, " ")
    for (i = 1; i <= n; ++i) set[part[i]] = 1
}

# The folder below muster/ that contains a path: "grid/ice/admin" for muster/grid/ice/admin/a.hpp.
function folder_of(path) {
    sub(/^muster\//, "", path)
    sub(/\/[^\/]*$/, "", path)
    return path
}

# The library that a folder belongs to, which is the nearest one with a CMakeLists.txt: "grid/ice" for grid/ice/admin.
function library_of(path) {
    while (!((path, path) in arrows) && sub(/\/[^\/]*$/, "", path)) {}
    return path
}

# The name under which the lists below know a folder: "os" for those with input and output, "ice" for those with Ice's
# connections, "ice_and_os" for those with both, "registry" for the registry's other layers, and otherwise the last part
# of its path.
function kind_of(path) {
    if (path in input_and_output) return "os"
    if (path == "grid/local_locator" || path == "grid/ice/migration") return "ice_and_os"
    if (path ~ /^(grid\/)?ice(\/|$)/ && path != "grid/ice/plugins") return "ice"
    if (path ~ /^grid\/registry\//) return "registry"
    sub(/.*\//, "", path)
    return path
}

BEGIN {
    # TIDY_ARROWS holds the output of tools/arrows.
    n = split(ENVIRON["TIDY_ARROWS"], row, "\n")
    for (i = 1; i <= n; ++i) {
        for (j = split(row[i], part, " "); j > 1; --j) arrows[part[1], part[j]] = 1
    }
    # Programs and tests may include everything.
    add_words("apps bench fuzz tests examples", program_folders)

    add_words("os os/pool curl client arbiter net grid/replication/store grid/daemon grid/daemon/http grid/node/processes", input_and_output)
    add_words("grid/registry/probes grid/front_end grid/front_end/dns/server grid/agent", input_and_output)

    # Folders that may use the operating system or Ice's run time.
    add_words("os plugins ice_and_os apps bench fuzz tests examples", system_folders)
    add_words("os ice runtime metrics plugins ice_and_os apps bench fuzz tests", lock_folders)
    add_words("ice plugins ice_and_os apps bench fuzz tests", runtime_folders)
    # These folders may include Ice's headers, mostly because the registry's data types are generated from Slice.
    add_words("descriptor xml catalog transfer locator deployment observation services registry api sim ice plugins ice_and_os apps bench fuzz tests message", slice_folders)
    add_words("metrics os apps bench fuzz tests", metric_folders)
    add_words("os ice apps bench fuzz tests", crypto_folders)
}

function report(line, message) {
    if (exemption != "" && exemption_line >= line - 1) return
    printf "%s:%d: %s\n", file, line, message
    failed = 1
}

function end_of_file() {
    if (file == "") return
    exemption = ""
    if (is_header && !has_pragma) report(1, "a header must begin with #pragma once.")
}

FNR == 1 {
    end_of_file()
    file = FILENAME
    sub(/^\.\//, "", file)
    is_header = file ~ /\.hpp$/
    is_test = file ~ /\.test\.[ch]pp$/ || file ~ /^tests\//
    has_pragma = 0
    in_comment = 0
    assertion = ""
    exemption = ""
    n = split(file, part, "/")
    place = part[1] == "muster" ? folder_of(file) : part[1]
    library = library_of(place)
    folder = kind_of(place)
    # Programs include this header to get the whole actor library.
    if (file == "muster/muster.hpp") folder = library = "runtime"
    if (file ~ /^examples\/grid\//) folder = "tests" # the examples of the grid are plain Ice programs
    # The simulator's program, unlike the world that it simulates, has processes and a terminal.
    if (file ~ /^sim\/(main|batch)\.cpp$/) folder = "apps"
    own_namespace = place == "apps" ? "muster::apps" : place ~ /^grid\// ? "muster::grid::" part[3] : ""
    stem = part[n]
    sub(/\..*/, "", stem)
    check_name(stem, 1, "file")
}

/^#pragma once/ { has_pragma = 1 }

# A line is exempt from the rules if it, or the line above, has the comment "// tidy: allow, because ...".
/\/\/ tidy: allow, because [^ ]/ { exemption = $0; exemption_line = FNR }
exemption != "" && exemption_line < FNR - 1 { exemption = "" }

/(^|[^A-Za-z0-9_])(TODO|FIXME|XXX)([^A-Za-z0-9_]|$)/ { report(FNR, "do not mark unfinished work in the code: finish it, or file an issue.") }
/\/\/(.* )?([Ww]hoever|[Ss]omebody|[Nn]obody)([ .,;:]|$)/ { report(FNR, "name the subject, such as the caller or the slave, instead of whoever, somebody or nobody.") }
/GTEST_SKIP|DISABLED_/ { report(FNR, "do not skip or disable a test.") }

{
    code = $0
    if (in_comment) {
        if (!match(code, /\*\//)) next
        code = substr(code, RSTART + 2)
        in_comment = 0
    }
    gsub(/"([^"\\]|\\.)*"/, "\"\"", code)
    sub(/\/\/.*/, "", code)
    while (match(code, /\/\*/)) {
        rest = substr(code, RSTART + 2)
        code = substr(code, 1, RSTART - 1)
        if (!match(rest, /\*\//)) { in_comment = 1; break }
        code = code substr(rest, RSTART + 2)
    }
}

# --- includes ---

/^[ \t]*#[ \t]*include[ \t]*"/ {
    target = $0
    sub(/^[^"]*"/, "", target)
    sub(/".*/, "", target)
    n = split(target, part, "/")
    if (target == "muster/base/mutex.hpp" && !(folder in lock_folders) && !is_test)
        report(FNR, target ": a core has no locks; it is owned by one strand.")
    if (target == "muster/muster.hpp") {
        if (!(folder in program_folders) && folder != "runtime")
            report(FNR, "muster/muster.hpp is for programs: the library includes what it needs.")
    } else if (part[1] == "muster" && n >= 3) {
        target_place = folder_of(target)
        if (folder in program_folders) {
            # A program may include everything.
        } else if (!((library, library_of(target_place)) in arrows)) {
            report(FNR, "the folder " place " may not include muster/" target_place ": its CMakeLists.txt has no such dependency.")
        } else if (kind_of(target_place) ~ /^(os|ice|ice_and_os)$/ && folder !~ /^(os|ice|plugins|runtime|ice_and_os)$/) {
            report(FNR, "the folder " place " may not include muster/" target_place ": a core does no input or output.")
        }
    } else if (part[1] == "apps" || part[1] == "sim" || part[1] == "bench" || part[1] == "fuzz" || part[1] == "tests" || part[1] == "examples") {
        if (part[1] != folder && !(folder in program_folders) && !(is_test && part[1] == "tests"))
            report(FNR, "the folder " folder " may not include " part[1] "/: the library must not depend on its programs and tests.")
    } else if (FILENAME !~ /^examples\/gateway\//) { # users copy that directory, so it has relative includes
        report(FNR, "include a header of this project by its path from the root of the repository, such as \"muster/base/result.hpp\".")
    }
}

/^[ \t]*#[ \t]*include[ \t]*</ {
    if (file == "muster/muster.hpp") next # it includes these for programs
    target = $0
    sub(/^[^<]*</, "", target)
    sub(/>.*/, "", target)
    if (target ~ /^(thread|stop_token|future|semaphore|latch|barrier|pthread\.h)$/ && !(folder in system_folders) && !is_test)
        report(FNR, "<" target ">: threads are made in os/ only; a core is owned by one strand.")
    if (target ~ /^(mutex|shared_mutex|condition_variable)$/ && !(folder in lock_folders) && !is_test && file != "muster/base/mutex.hpp")
        report(FNR, "<" target ">: a core has no locks; it is owned by one strand.")
    if (target ~ /^(lmdb\.h|unistd\.h|fcntl\.h|signal\.h|csignal|poll\.h|netdb\.h|dlfcn\.h|crypt\.h|sys\/.*|netinet\/.*|arpa\/.*|systemd\/.*|spdlog\/.*|boost\/(asio|beast|process).*)$/ && !(folder in system_folders) && !is_test)
        report(FNR, "<" target ">: only os/ may call the operating system.")
    if (target ~ /^(fstream|filesystem)$/ && !is_test && folder != "sim" && !(folder in system_folders))
        report(FNR, "<" target ">: files are read and written in os/ only.")
    if (target ~ /^(Ice|IceSSL|IceUtil|IceGrid|Glacier2|Muster)\// && !(folder in slice_folders))
        report(FNR, "<" target ">: the folder " folder " may not use Ice.")
    if (target ~ /^(IceSSL\/.*|Ice\/(Ice|Communicator|CommunicatorF|Connection|ConnectionF|ObjectAdapter|ObjectAdapterF|Plugin|Incoming|Dispatcher|Service)\.h)$/ && !(folder in runtime_folders))
        report(FNR, "<" target ">: communicators, connections and dispatch stay in muster/ice; include the header of the data type that you need.")
    if (target ~ /^prometheus\// && !(folder in metric_folders))
        report(FNR, "<" target ">: metrics are named and counted in metrics/ only.")
    if (target ~ /^openssl\// && !(folder in crypto_folders))
        report(FNR, "<" target ">: cryptography is used in os/ and ice/ only.")
    if (target ~ /^(random|ctime|time\.h)$/ && !(folder in system_folders) && !is_test)
        report(FNR, "<" target ">: a core gets time as an instant and randomness as a prng.")
    next
}

# --- names and statements ---

function check_name(name, line, kind, lowered) {
    lowered = "_" tolower(name) "_"
    if (lowered ~ /_session_manager_/) return # Glacier2's own term
    if (lowered ~ /_(impl|manager|helper|helpers|util|utils)_/ || name ~ /[a-z](Impl|Manager|Helper|Helpers|Util|Utils)$/)
        report(line, "the " kind " name " name " is vague: name what it is or does, without Impl, Manager, Helper or Util.")
}

code ~ /(^|[^A-Za-z0-9_])(class|struct|namespace|enum)[ \t]+[A-Za-z_]/ {
    rest = code
    while (match(rest, /(class|struct|namespace|enum)[ \t]+[A-Za-z_:][A-Za-z0-9_:]*/)) {
        name = substr(rest, RSTART, RLENGTH)
        rest = substr(rest, RSTART + RLENGTH)
        sub(/^[a-z]+[ \t]+/, "", name)
        check_name(name, FNR, "declared")
    }
}

own_namespace != "" && code ~ /^namespace muster[ :]/ && code !~ "^namespace " own_namespace "( |::)" {
    report(FNR, "code in this directory belongs in the namespace " own_namespace ", or in one inside it.")
}

code ~ /(sleep_for|sleep_until|usleep|nanosleep)[ \t]*\(/ {
    report(FNR, "do not sleep for a fixed time: wait on a condition with a generous bound, or use virtual time.")
}

code ~ /(system_clock|steady_clock|high_resolution_clock)::now/ && !(folder in system_folders) && !(is_test && folder == "ice") {
    report(FNR, "clocks are read in os/ only; time comes in as an instant.")
}

code ~ /(std::random_device|std::mt19937|std::rand[ \t]*\(|[^A-Za-z0-9_]getrandom[ \t]*\(|[^A-Za-z0-9_:]srand[ \t]*\()/ && !(folder in system_folders) {
    report(FNR, "randomness comes in as a seeded prng; its seed is drawn in os/ only.")
}

code ~ /std::(jthread|thread|async)[^A-Za-z0-9_]/ && code !~ /std::thread::id/ && !(folder in system_folders) && !is_test {
    report(FNR, "threads are made in os/ only; a core is owned by one strand.")
}

code ~ /std::[a-z_]*mutex [a-z_]+[;{]/ && !is_test && FILENAME ~ /^(muster|apps)\// {
    report(FNR, "use a checked_mutex of muster/base/mutex.hpp, and mark what it guards with MUSTER_GUARDED_BY.")
}

code ~ /std::(async\(|j?thread[({])|pthread_create/ && !is_test && FILENAME ~ /^(muster|apps)\// {
    report(FNR, "start a thread with os::start_thread, which blocks signals and names the limit if it fails.")
}

code ~ /Ice::(Communicator|CommunicatorPtr|ObjectAdapter|ObjectAdapterPtr|Connection|ConnectionPtr|Current|initialize)[^A-Za-z0-9_]/ && !(folder in runtime_folders) {
    report(FNR, "communicators, connections and dispatch stay in muster/ice.")
}

code ~ /json::serialize\(/ && !is_test && FILENAME ~ /^(muster|apps)\// {
    report(FNR, "use serialize_json, which leaves no control character.")
}

code ~ /(^|[^A-Za-z0-9_])(std::)?(cout|cerr|printf|fprintf)[^A-Za-z0-9_]/ && !is_test && folder != "sim" && !(folder in system_folders) {
    report(FNR, "a library does not print: give the caller an error or an event.")
}

# An if that fits on one line with its statement has no braces; any other if has braces. Nested statements and test
# macros keep their braces, because compilers warn of an ambiguous else.
code ~ /^ *if (constexpr )?\(.*\)$/ && gsub(/\(/, "(", code) == gsub(/\)/, ")", code) {
    report(FNR, "an if that takes more than one line needs braces.")
}
/^ *}$/ && second_last ~ /^ *if (constexpr )?\(.*\) [{]$/ && last ~ /;$/ && last !~ /^ *(if|for|while|\/\/|EXPECT_|ASSERT_|RC_)/ {
    sub(/^ */, "", last)
    if (length(second_last last) - 1 <= 120) report(FNR - 2, "an if that fits on one line must not have braces.")
}
{ second_last = last; last = $0 }

# RapidCheck overloads the operators in these macros to show the values, so || and && do not short-circuit.
# The condition is collected from the macro's name on until its parentheses are closed, which may be some lines later.
assertion != "" { assertion = assertion " " code }
assertion == "" && match(code, /(^|[^A-Za-z0-9_])RC_(ASSERT|ASSERT_FALSE|PRE|SUCCEED_IF)[ \t]*\(/) {
    assertion = substr(code, RSTART)
    assertion_line = FNR
}
assertion != "" { check_assertion() }

function check_assertion(i, depth, character, pair, text) {
    text = assertion
    gsub(/'([^'\\]|\\.)'/, "' '", text)
    for (i = 1; i <= length(text); ++i) {
        character = substr(text, i, 1)
        if (character ~ /[({[]/) ++depth
        else if (character ~ /[)}\]]/ && --depth == 0) break
        pair = substr(text, i, 2)
        if (depth == 1 && (pair == "||" || pair == "&&")) {
            report(assertion_line, "RapidCheck evaluates both sides of a " pair " at the top level of RC_ASSERT or RC_PRE: put the expression in extra parentheses.")
            assertion = ""
            return
        }
    }
    if (i <= length(text)) assertion = ""
}

END {
    end_of_file()
    exit failed
}
