# What the tests under emulation of aarch64 need. ./dev sources this file.

# Sets MUSTER_ARM_ROOT to a folder with Debian's libraries for arm64. They are unpacked with lists of their own, so
# that the machine gets no second architecture. Sets MUSTER_ARM_COMPILER to the prefix of a cross compiler. That is
# GCC 15, because conda-forge has no newer one for aarch64.
need_arm() {
  local folder=$PWD/build/arm64 package
  setup arm
  export MUSTER_ARM_ROOT=$folder/root MUSTER_ARM_COMPILER=$folder/compiler
  [ ! -d "$MUSTER_ARM_ROOT" ] || return 0
  command -v micromamba >/dev/null || die "the tests for aarch64 need micromamba"
  rm -rf "$folder"
  mkdir -p "$folder/lists/partial"
  run_logged "Installing a cross compiler from conda-forge" build/log/arm.log \
    micromamba create -y -p "$MUSTER_ARM_COMPILER" -c conda-forge gxx_impl_linux-aarch64=15 sysroot_linux-aarch64=2.34
  local apt_get=(env -C "$folder" apt-get -o Acquire::Retries=3 -o APT::Architecture=arm64 -o APT::Architectures=arm64
    -o Dir::State::Lists="$folder/lists" -o Dir::State::status=/dev/null -o Dir::Cache="$folder")
  run_logged "Fetching the lists of packages for arm64" build/log/arm.log "${apt_get[@]}" update
  run_logged "Fetching the libraries for arm64" build/log/arm.log "${apt_get[@]}" download \
    lib{boost1.81,fmt,ssl,gtest,gmock,rapidcheck}-dev libfmt9 libssl3
  for package in "$folder"/*.deb; do dpkg-deb --extract "$package" "$folder/partial"; done
  mv "$folder/partial" "$MUSTER_ARM_ROOT"
}
