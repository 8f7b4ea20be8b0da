# cmake -DNPM_PROGRAM=... -P install_packages.cmake: installs the packages that the bundle needs in the current directory.
execute_process(COMMAND ${NPM_PROGRAM} ci --omit=dev --ignore-scripts --no-audit --no-fund RESULT_VARIABLE status)
if(status EQUAL 0)
  # esbuild's executable is in an optional package, so npm succeeds even if it could not download that one.
  execute_process(COMMAND node_modules/.bin/esbuild --version OUTPUT_QUIET RESULT_VARIABLE status)
endif()
if(NOT status EQUAL 0)
  message(FATAL_ERROR "npm could not install React and esbuild for the console. Check that it can reach its registry, "
                      "or configure with -DMUSTER_CONSOLE=OFF to build Muster without the console.")
endif()
