/** A shop from a Compose project, for the tests of the screen, its page and the dashboard. */
import { writeFileSync } from 'node:fs';

/** The till ends two seconds after its start while its volume has the file `broken`. */
const compose = `services:
  till:
    image: trivet.local/box:1
    init: true
    restart: always
    stop_grace_period: 1s
    ports: ["8080:80"]
    volumes: ["sales:/data"]
    command:
      - /usr/bin/busybox
      - sh
      - -c
      - |
        echo open >/data/index.html
        httpd -h /data
        until sleep 2 && [ -e /data/broken ]; do :; done
        echo "cannot reach postgres://till:hunter2@db"; exit 3
volumes: { sales: {} }
`;

/** Returns the path of the recipe. @param more further fields of the recipe */
export function writeShop(folder: string, more: object = {}): string {
  writeFileSync(`${folder}/compose.yaml`, compose);
  const box = {
    name: 'box',
    reference: 'trivet.local/box:1',
    debian: ['busybox-static'],
    command: ['/usr/bin/busybox'],
  };
  const recipe = {
    extends: 'cloud-x86_64',
    name: 'shop',
    compose: 'compose.yaml',
    images: [box],
    addons: { 'status-page': {}, dashboard: {} },
  };
  writeFileSync(`${folder}/shop.yaml`, JSON.stringify({ ...recipe, ...more }));
  return `${folder}/shop.yaml`;
}
