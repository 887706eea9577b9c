/** A project with Flask, built from a Dockerfile, and Express. Each counts its visits in a volume. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Test } from 'tap';
import { openCache } from '../../../base/cache/cache.ts';
import { writeArchive } from '../../../base/file-tree/write-archive.ts';
import { makeDebianImage } from '../../../builder/containers/debian-image.ts';
import { packageFile } from '../../../builder/packages/fetch.ts';
import { providePackages } from '../../../builder/packages/provide-packages.ts';
import { hostArchitecture } from '../../../builder/tools/tools.ts';

export const flaskApp = (word: string) => `from flask import Flask
app = Flask(__name__)
@app.get("/")
def visit():
    with open("/data/visits", "a") as file:
        file.write(".")
        return f"${word} {open('/app/requirements.txt').read()} {file.tell()}"
`;

export const expressApp = (word: string) => `const fs = require('node:fs');
require('express')().get('/', (_request, response) => {
  fs.appendFileSync('/data/visits', '.');
  response.send(\`${word} \${settings} \${fs.statSync('/data/visits').size}\`);
}).listen(3000);
const settings = fs.readFileSync('/app/settings.txt', 'utf8');
process.on('SIGTERM', () => process.exit());
`;

const files = {
  'shop.yaml': `extends: cloud-${hostArchitecture.name}
name: shop
compose: compose.yaml
images: [{ name: api, node: api }]`,
  'compose.yaml': `services:
  web:
    build: ./web
    ports: ["8081:5000"]
    volumes: [web:/data]
    develop:
      watch:
        - { path: ./web, action: sync, target: /app, ignore: [requirements.txt] }
        - { path: ./web/requirements.txt, action: rebuild }
  api:
    image: trivet.local/api:1
    command: [node, --watch, /app/main.js]
    ports: ["8082:3000"]
    volumes: [api:/data]
    develop:
      watch:
        - { path: ./api/main.js, action: sync, target: /app/main.js }
        - { path: ./api/settings.txt, action: sync+restart, target: /app/settings.txt }
volumes: { web: {}, api: {} }`,
  'web/Dockerfile': `FROM localhost/trivet-test-python
WORKDIR /app
COPY requirements.txt .
COPY . .
CMD ["python3", "-m", "flask", "run", "--debug", "--host=0.0.0.0"]`,
  'web/requirements.txt': 'one',
  'web/app.py': flaskApp('first'),
  'api/package.json':
    '{ "name": "api", "scripts": { "start": "node main.js" }, "dependencies": { "express": "5.1.0" } }',
  'api/settings.txt': 'one',
  'api/main.js': expressApp('first'),
};

export async function writeEditedShop(t: Pick<Test, 'teardown'>) {
  const folder = mkdtempSync(path.join(tmpdir(), 'trivet-edited-'));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const write = (name: string, text: string): void => {
    mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    writeFileSync(path.join(folder, name), text);
  };
  for (const [name, text] of Object.entries(files)) write(name, text);
  execFileSync('npm', ['install', '--package-lock-only', '--no-audit'], { cwd: `${folder}/api` });
  const [cache, base] = [openCache(), `${folder}/base`];
  write('base/Dockerfile', 'FROM scratch\nADD root.tar /\nENV PATH=/usr/bin');
  const packages = await providePackages(cache, hostArchitecture, ['python3-flask']);
  const packageFiles = packages.map((one) => packageFile(cache, one));
  const options = {
    packageFiles,
    workDirectory: base,
    architecture: hostArchitecture,
    cache,
    sourceDateEpoch: 0,
  };
  await writeArchive((await makeDebianImage(options)).root, `${base}/root.tar`, 0);
  execFileSync('buildah', ['build', '--layers', '--tag=localhost/trivet-test-python', base], {
    stdio: 'ignore',
  });
  return { recipe: `${folder}/shop.yaml`, write };
}
