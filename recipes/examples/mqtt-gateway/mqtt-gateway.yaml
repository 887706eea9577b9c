extends: usb-x86_64
name: mqtt-gateway
version: "1.0"
edition: 2027
strict: true
sizes: { slot: 1G }

cluster:
  name: mqtt-gateway
  expect: 1

images:
  - name: mosquitto
    debian: [mosquitto, dash]
    command:
      - /bin/sh
      - -ec
      - |
        umask 077
        printf 'sensor:%s\n' "$PASSWORD" >/tmp/passwords
        mosquitto_passwd -U /tmp/passwords
        exec mosquitto -c /etc/mosquitto/mosquitto.conf
    user: "65534:65534"
    files: [{ path: /etc/mosquitto/mosquitto.conf, source: mosquitto.conf }]
  - name: node-red
    debian: [nodejs]
    command: [/usr/bin/node, /app/node_modules/node-red/red.js, --settings, /app/settings.json]
    user: "65534:65534"
    folders: [{ path: /app/node_modules, source: node_modules }] # from "npm install"
    files:
      - { path: /app/settings.json, source: settings.json }
      - { path: /app/flows.json, source: flows.json }

manifests: [gateway.yaml]
