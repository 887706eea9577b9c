/** Starts an image registry that only the containerd of a test can reach. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { Engine } from './engine.ts';

export interface TestRegistry {
  /** The complete name of the only image, which has the files of Busybox. */
  readonly image: string;
  readonly close: () => void;
}

const host = 'registry.test';
const repository = 'private/busybox';

/** @param login `USER:PASSWORD`. The registry refuses requests without it. */
export async function startRegistry(
  { containerd: { directory, host: privateHost }, images }: Engine,
  login: string,
): Promise<TestRegistry> {
  const layer = path.join(directory, 'layer.tar');
  execFileSync('tar', ['-c', '-f', layer, '-C', path.join(images, 'busybox/rootfs'), '.']);
  const program = fileURLToPath(import.meta.resolve('./registry-server.ts'));
  const server = privateHost.spawnInNetwork(process.execPath, [program, layer, repository, login]);
  if (server.stdout === null) throw new Error('the registry has no output');
  const [port] = await once(createInterface(server.stdout), 'line');
  const place = path.join(directory, 'registries', host);
  mkdirSync(place, { recursive: true });
  const address = `http://127.0.0.1:${port}`;
  writeFileSync(
    path.join(place, 'hosts.toml'),
    `server = "${address}"\n[host."${address}"]\n  capabilities = ["pull", "resolve"]\n`,
  );
  return { image: `${host}/${repository}:1`, close: () => server.stdin?.end() };
}
