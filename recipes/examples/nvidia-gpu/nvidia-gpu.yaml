extends: usb-x86_64
name: nvidia-gpu
version: "1.0"
edition: 2027
strict: true
# The driver does not fit into a default slot. An update cannot enlarge the slots, so leave room for your application.
sizes: { slot: 2G }
kernel:
  drivers: [nvidia-kernel-dkms]

cluster:
  name: nvidia-gpu
  expect: 1

# Replace this image by one with CUDA and your program. It gets nvidia-smi and the driver's libraries from the machine.
images:
  - { name: report, debian: [busybox], command: [/usr/bin/busybox, sh], user: "65534:65534" }

compose: compose.yaml
