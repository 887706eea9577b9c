/** A Compose project with its recipe. Its content is new in each run, so that no cache has it. */
import { randomBytes, randomInt } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Trial } from './trial.ts';

export interface ProjectSize {
  readonly services: number;
  /** The files of the container image, with 16 kB on average. They also fill the first service's volume. */
  readonly files: number;
}

/** Writes `shop.yaml` of version 1.0, with its keys and all that it names. */
export async function writeProject(trial: Trial, { services, files }: ProjectSize): Promise<void> {
  const { directory, trivet } = trial;
  const words = Array.from({ length: 4096 }, () => randomBytes(randomInt(2, 8)).toString('base64url'));
  for (let index = 0; index < files; index += 1) {
    const folder = path.join(directory, 'site', `folder-${Math.floor(index / 25)}`);
    mkdirSync(folder, { recursive: true });
    // As in real projects, most files are small texts, and a few are large and compressed already.
    const text = () =>
      Array.from({ length: randomInt(2400) }, () => words[randomInt(words.length)]).join(' ');
    writeFileSync(path.join(folder, `file-${index}`), index % 20 ? text() : randomBytes(randomInt(340_000)));
  }
  const all = Array.from({ length: services }, (_, index) => serviceOf(index)).join('');
  writeFileSync(path.join(directory, 'compose.yaml'), `services:\n${all}volumes: { data: {} }\n`);
  writeVersion(trial, '1.0');
  await trivet.output('keys create --dir keys');
}

/** Changes the page, and writes the recipe with this version. */
export function writeVersion({ directory }: Trial, version: string): void {
  writeFileSync(path.join(directory, 'site/index.html'), `<h1>${randomBytes(8).toString('hex')}</h1>\n`);
  writeFileSync(
    path.join(directory, 'shop.yaml'),
    `extends: cloud-x86_64
name: shop
version: "${version}"
keys: keys
sizes: { slot: 320M }
cluster: { name: shop, expect: 1 }
compose: compose.yaml
images:
  - name: web
    debian: [busybox-static]
    command: [/usr/bin/busybox, httpd, -f, -p, "8080", -h, /var/www]
    folders: [{ path: /var/www, source: site }]
`,
  );
}

function serviceOf(index: number): string {
  return `  web-${index}:
    image: trivet.local/web:1
    restart: always
    stop_grace_period: 1s
    expose: [8080]
    environment: { NUMBER: "${index}", FIRST: "http://web-0:8080" }
    healthcheck: { test: [CMD, /usr/bin/busybox, wget, -qO-, "http://127.0.0.1:8080"] }
${index === 0 ? '    volumes: [data:/var/www]\n' : ''}`;
}
