# A package for a machine that already runs Linux with systemd (docs/linux-hosts.md).
#
#   trivet build linux --development    makes out/linux/ARCHITECTURE/trivet-linux-ARCHITECTURE-VERSION.run, .deb and .rpm
#   sudo ./trivet-linux-x86_64-VERSION.run install --cluster NAME --secret -
#
# A recipe with "extends: linux" can also name the cluster, an application, addons and an update source. The kernel, the
# network and the disks belong to the machine's own system, so their fields are refused.

name: linux
architecture: [x86_64, arm64]
target: linux
