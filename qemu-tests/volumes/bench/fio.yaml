# The recipe of the benchmark's lab.
name: fio
architecture: x86_64
target: cloud
images:
  - name: busybox
    debian: [busybox-static, fio]
    command: [/usr/bin/busybox, sleep, infinity]
