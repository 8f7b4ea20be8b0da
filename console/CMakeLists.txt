# Bundles the console and embeds it. With MUSTER_CONSOLE=OFF, this embeds a page that says that there is no console, and
# needs neither Node.js nor a network.
set(binary_dir ${CMAKE_CURRENT_BINARY_DIR})
if(MUSTER_CONSOLE)
  # A copy changes only when the content does, so a checkout that only touches these files causes no download.
  configure_file(package.json package.json COPYONLY)
  configure_file(package-lock.json package-lock.json COPYONLY)
  set(installed ${binary_dir}/node_modules/.installed)
  add_custom_command(OUTPUT ${installed}
      COMMAND ${CMAKE_COMMAND} -DNPM_PROGRAM=${NPM_PROGRAM} -P ${CMAKE_CURRENT_SOURCE_DIR}/install_packages.cmake
      COMMAND ${CMAKE_COMMAND} -E touch ${installed}
      DEPENDS ${binary_dir}/package.json ${binary_dir}/package-lock.json
      COMMENT "Installing React and esbuild from npm"
      VERBATIM)

  # esbuild takes packages from the node_modules that is nearest to the importing file, and the source tree may have its
  # own. So it bundles a copy of the sources.
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS src/*)
  set(folder ${binary_dir}/bundle)
  set(files ${folder}/main.js ${folder}/main.css ${folder}/index.html ${folder}/icon.svg)
  add_custom_command(OUTPUT ${files}
      COMMAND ${CMAKE_COMMAND} -E rm -rf src_copy bundle
      COMMAND ${CMAKE_COMMAND} -E copy_directory ${CMAKE_CURRENT_SOURCE_DIR}/src src_copy
      COMMAND ${binary_dir}/node_modules/.bin/esbuild src_copy/main.tsx src_copy/index.html src_copy/icon.svg
              --loader:.html=copy --loader:.svg=copy --tsconfig=${CMAKE_CURRENT_SOURCE_DIR}/tsconfig.json
              [[--define:process.env.NODE_ENV="production"]]
              --bundle --minify --target=es2025 --log-level=warning --outdir=bundle
      DEPENDS ${installed} ${sources} tsconfig.json
      COMMENT "Bundling the console"
      VERBATIM)
else()
  set(folder ${CMAKE_CURRENT_SOURCE_DIR}/placeholder)
  set(files ${folder}/index.html)
endif()

set(embedded ${binary_dir}/console_files.cpp)
add_custom_command(OUTPUT ${embedded}
    COMMAND ${CMAKE_COMMAND} -DFOLDER=${folder} -DOUTPUT=${embedded} -P ${CMAKE_CURRENT_SOURCE_DIR}/embed.cmake
    DEPENDS ${files} embed.cmake
    COMMENT "Embedding the console's files"
    VERBATIM)
add_library(muster_console_files STATIC ${embedded})
