/**
 * `npm run record:docker -- COMMAND`: runs the project under the Docker on the PATH, and writes its answers
 * to `docker-answers.json`. COMMAND kills the engine with its containers, and starts it again. It needs root.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Command } from '../../../../../runtime/testing/command.ts';
import { observe } from './observe.ts';
import { images, writeProject } from './write-project.ts';

const [restart] = process.argv.slice(2);
if (restart === undefined) {
  console.error('Usage: npm run record:docker -- COMMAND');
  process.exit(2);
}
using work = mkdtempDisposableSync(path.join(tmpdir(), 'trivet-judge-'));
const docker = new Command('docker', ['docker']).output;
const compose = (...words: string[]) => docker(['compose', '-f', `${work.path}/compose.yaml`, ...words]);
writeProject(work.path);
for (const name of Object.keys(images)) await load(`${work.path}/${name}.oci`, `judge.test/${name}:1`);
try {
  const answers = await observe(work.path, {
    up: () => compose('up', '--detach'),
    exec: (service, script) => compose('exec', '-T', service, 'sh', '-c', script),
    cutPower: async () => execFileSync('sh', ['-c', restart], { stdio: 'ignore' }),
  });
  const engine = (await docker(['version', '--format', '{{.Server.Version}}'])).trim();
  const record = { engine, compose: (await compose('version', '--short')).trim(), answers };
  writeFileSync(
    path.join(import.meta.dirname, 'docker-answers.json'),
    `${JSON.stringify(record, null, 2)}\n`,
  );
} finally {
  await compose('down', '--volumes');
}

/** Docker's own image store reads a layout only with its own list beside the index. */
async function load(layout: string, name: string): Promise<void> {
  const blobOf = ({ digest }: { readonly digest: string }) => `blobs/${digest.replace(':', '/')}`;
  const read = (file: string) => JSON.parse(readFileSync(path.join(layout, file), 'utf8'));
  const { config, layers } = read(blobOf(read('index.json').manifests[0]));
  const list = [{ Config: blobOf(config), RepoTags: [name], Layers: layers.map(blobOf) }];
  writeFileSync(path.join(layout, 'manifest.json'), JSON.stringify(list));
  execFileSync('tar', ['-cf', `${layout}.tar`, '-C', layout, '.']);
  await docker(['load', '--input', `${layout}.tar`]);
}
