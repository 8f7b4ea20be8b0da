muster_folder(THREADS TOGETHER
    ALONE strand.test.cpp started_programs.cpp wrapped_calls.cpp
    DEPENDS config actor
    LIBRARIES Boost::headers Threads::Threads)

# These options lead a program's calls to wrapped_calls.cpp. With --undefined, the linker takes that file even if only a
# later archive has such calls. packaging/muster-actors.pc.in uses the same options.
set(MUSTER_WRAP_OPTIONS
    -Wl,--wrap=posix_spawn,--wrap=posix_spawnp,--wrap=system,--wrap=popen,--wrap=pclose,--undefined=__wrap_pclose)
target_link_options(muster_os INTERFACE ${MUSTER_WRAP_OPTIONS})
set(MUSTER_WRAP_OPTIONS ${MUSTER_WRAP_OPTIONS} PARENT_SCOPE)
