/** An update source on the host, from which the machines of a lab update themselves. */
import { createReadStream, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import type { Test } from 'tap';
import { buildRecipe, trivet } from '../../trivet-command.ts';

export interface UpdateSource {
  /** The port of the host's loopback. The lab's gateway forwards the machines' requests to this port. */
  readonly port: number;
  /** The bytes that machines have downloaded, by the path of the file. */
  readonly downloadedBytes: ReadonlyMap<string, number>;
  /**
   * Builds the recipe with another version, and publishes it.
   * @param more further lines of the recipe
   */
  readonly publish: (recipe: string, version: string, more?: string) => Promise<void>;
}

export async function openUpdateSource(t: Test, directory: string): Promise<UpdateSource> {
  const site = path.join(directory, 'source');
  mkdirSync(site);
  const downloadedBytes = new Map<string, number>();
  const server = createServer(({ url = '', headers }, response) => {
    const file = path.join(site, path.normalize(url));
    if (!existsSync(file)) return void response.writeHead(404).end();
    const start = Number(/bytes=(\d+)-/.exec(headers.range ?? '')?.[1] ?? 0);
    response.writeHead(start === 0 ? 200 : 206);
    createReadStream(file, { start })
      .on('data', (piece) => downloadedBytes.set(url, (downloadedBytes.get(url) ?? 0) + piece.length))
      .pipe(response);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  return {
    port: (server.address() as AddressInfo).port,
    downloadedBytes,
    publish: async (recipe, version, more = '') => {
      const newer = path.join(directory, `${version}.yaml`);
      writeFileSync(newer, `extends: ${path.resolve(recipe)}\nversion: "${version}"\n${more}`);
      const out = path.join(directory, version);
      await buildRecipe(newer, { outputDirectory: out, quiet: true });
      await trivet(['publish', site, out, '--channel', 'stable']);
    },
  };
}
