# What the tests under emulation of aarch64 need. ./dev sources this file.

# Sets MUSTER_ARM_ROOT to a folder with Debian's libraries for arm64. They are unpacked with lists of their own, so
# that the machine gets no second architecture.
need_arm() {
  local folder=$PWD/build/arm64 package
  setup arm
  export MUSTER_ARM_ROOT=$folder/root
  [ ! -d "$MUSTER_ARM_ROOT" ] || return 0
  rm -rf "$folder"
  mkdir -p "$folder/lists/partial"
  local apt_get=(env -C "$folder" apt-get -o Acquire::Retries=3 -o APT::Architecture=arm64 -o APT::Architectures=arm64
    -o Dir::State::Lists="$folder/lists" -o Dir::State::status=/dev/null -o Dir::Cache="$folder")
  run_logged "Fetching the lists of packages for arm64" build/log/arm.log "${apt_get[@]}" update
  run_logged "Fetching the libraries for arm64" build/log/arm.log "${apt_get[@]}" download \
    lib{boost1.81,expected,fmt,ssl,gtest,gmock,rapidcheck}-dev libfmt9 libssl3
  for package in "$folder"/*.deb; do dpkg-deb --extract "$package" "$folder/partial"; done
  mv "$folder/partial" "$MUSTER_ARM_ROOT"
}
