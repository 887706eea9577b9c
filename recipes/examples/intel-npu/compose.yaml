services:
  report:
    image: trivet.local/report:1
    entrypoint: [/usr/bin/busybox, sh, -c, "ls -l /dev/accel; exec sleep infinity"]
    restart: always
    init: true
    devices: [/dev/accel]
    cap_drop: [ALL]
