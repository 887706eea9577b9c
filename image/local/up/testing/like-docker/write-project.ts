/** Writes the project that runs under Docker and under Trivet, with its two images as OCI layouts. */
import { chmodSync, chownSync, copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { checkout } from '../../../../base/checkout.ts';
import { addImage, tarOf, writeIndex } from '../../../../builder/containers/testing/write-layout.ts';

const busybox = path.join(checkout, 'out/reference-tools/containers/usr/bin/busybox');
const till = 1000;
const programs =
  `awk cat cut date df grep head hostname httpd id kill ls nslookup ping readlink sed sh sleep sort stat
  tail touch tr uniq wc wget`.split(/\s+/);
const cgi = (text: string) => Buffer.from(`#!/bin/sh\necho\n${text}\n`);
const declared = `trap 'echo QUIT >> /notes/signals; exit 0' QUIT; trap 'echo TERM >> /notes/signals; exit 0' TERM
echo x >> /data/starts; sleep 4; echo yes > /notes/healthy; while :; do sleep 1000 & wait; done`;

/** The settings of each image, by its name. */
export const images = {
  plain: { Env: ['PATH=/bin', 'FROM_IMAGE=image'] },
  declared: {
    Env: ['PATH=/bin'],
    Cmd: ['sh', '-c', declared],
    User: 'till',
    WorkingDir: '/data',
    StopSignal: 'SIGQUIT',
    Volumes: { '/data': {} },
    Healthcheck: { Test: ['CMD-SHELL', 'grep -q yes /notes/healthy'], Interval: 2e9, Retries: 30 },
  },
};

export function writeProject(folder: string): void {
  const write = (name: string, text: string, mode = 0o644): void => {
    writeFileSync(path.join(folder, name), text);
    chmodSync(path.join(folder, name), mode);
  };
  copyFileSync(path.join(import.meta.dirname, 'compose.yaml'), path.join(folder, 'compose.yaml'));
  mkdirSync(path.join(folder, 'scripts'));
  write('scripts/run', '#!/bin/sh\necho ran\n', 0o755);
  write('scripts/text', 'text');
  write('token', 'token');
  write('key', 'key', 0o600);
  write('own-key', 'own key', 0o600);
  // Under Docker, a service can read a private file only if the developer has its user ID.
  chownSync(path.join(folder, 'own-key'), till, till);
  write('settings.env', 'FROM_FILE="a b" # comment\nFROM_FILE_AND_KEY=file\n');
  setVersion(folder, 1);
  const ofTill = { userId: till, groupId: till };
  const tar = tarOf([
    ...'bin/ etc/ run/ www/ www/cgi-bin/ seed2/ seed2/file'.split(' '),
    { name: 'bin/busybox', content: readFileSync(busybox) },
    ...programs.map((name) => ({ name: `bin/${name}`, kind: 'link' as const, target: 'busybox' })),
    {
      name: 'etc/passwd',
      content: Buffer.from('root:x:0:0::/root:/bin/sh\ntill:x:1000:1000::/seed:/bin/sh\n'),
    },
    { name: 'etc/group', content: Buffer.from('root:x:0:\ntill:x:1000:\nstaff:x:50:\naudio:x:29:till\n') },
    { name: 'notes/', mode: 0o1777 },
    { name: 'data/', ...ofTill },
    { name: 'seed/', mode: 0o750, ...ofTill },
    { name: 'seed/file', mode: 0o640, ...ofTill },
    { name: 'seed/link', kind: 'link', target: 'file' },
    { name: 'www/cgi-bin/host', content: cgi('hostname') },
    { name: 'www/cgi-bin/peer', content: cgi(`echo "$REMOTE_ADDR" | grep -oE '[0-9.]{7,}'`) },
  ]);
  for (const [name, config] of Object.entries(images)) {
    const layout = path.join(folder, `${name}.oci`);
    writeIndex(layout, [addImage(layout, [{ tar }], { config })]);
  }
}

export function setVersion(folder: string, version: number): void {
  writeFileSync(path.join(folder, '.env'), `VERSION=${version}\n`);
}
