extends: usb-x86_64
name: intel-npu
version: "1.0"
edition: 2027
strict: true
# Debian's kernel has the driver, and the build adds its firmware.
kernel: { modules: [intel_vpu] }

cluster:
  name: intel-npu
  expect: 1

# Replace this image by one with OpenVINO, Intel's NPU library for Level Zero, and your program.
images:
  - { name: report, debian: [busybox-static], command: [/usr/bin/busybox, sh], user: "65534:65534" }

compose: compose.yaml
