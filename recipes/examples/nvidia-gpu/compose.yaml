services:
  report:
    image: trivet.local/report:1
    entrypoint: [/usr/bin/nvidia-smi, --loop=60]
    restart: always
    gpus: all
    cap_drop: [ALL]
