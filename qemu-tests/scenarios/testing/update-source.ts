/** An update source on the host, from which the machines of a lab update themselves. */
import { createReadStream, existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer, request as sendRequest } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import type { Test } from 'tap';
import { buildRecipe, trivet } from '../../trivet-command.ts';

export interface UpdateSource {
  /** The port of the host's loopback. The lab's gateway forwards the machines' requests to this port. */
  readonly port: number;
  /** The bytes that machines have downloaded since the last release, by the path of the file. */
  readonly downloadedBytes: ReadonlyMap<string, number>;
  readonly sizeOf: (file: string) => number;
  /**
   * Publishes a built image. Machines see it only after `release`.
   * @param keyWords the options that choose the keys. Default: the development keys.
   */
  readonly publish: (imageFile: string, keyWords?: readonly string[]) => Promise<PreparedVersion>;
  /**
   * Builds the recipe with another version, and publishes it. Machines see the version only after `release`,
   * so that a test can build all versions before its machines need the processors.
   * @param more further lines of the recipe
   */
  readonly prepare: (recipe: string, version: string, more?: string) => Promise<PreparedVersion>;
}

export interface PreparedVersion {
  /** The path of the raw image. Its other files are beside it. */
  readonly imageFile: string;
  readonly release: () => void;
}

const indexPath = '/stable.json';

/**
 * @param bucketPort an S3 server on the host's loopback. It gets the requests for the bucket `backups`,
 *   because the lab's gateway forwards only one port.
 */
export async function openUpdateSource(
  t: Test,
  directory: string,
  bucketPort?: number,
): Promise<UpdateSource> {
  const site = path.join(directory, 'source');
  mkdirSync(site);
  const downloadedBytes = new Map<string, number>();
  const count = (url: string, bytes: number): void =>
    void downloadedBytes.set(url, (downloadedBytes.get(url) ?? 0) + bytes);
  let index: Buffer | null = null;
  const server = createServer((request, response) => {
    const { url = '', headers, method } = request;
    if (bucketPort !== undefined && url.startsWith('/backups')) {
      const forwarded = sendRequest({ host: '127.0.0.1', port: bucketPort, path: url, method, headers });
      forwarded.on('response', (answer) =>
        answer.pipe(response.writeHead(answer.statusCode!, answer.headers)),
      );
      return void request.pipe(forwarded.on('error', () => response.destroy()));
    }
    const file = path.join(site, path.normalize(url));
    if (index === null || !existsSync(file)) return void response.writeHead(404).end();
    if (url === indexPath) {
      count(url, index.length);
      return void response.end(index);
    }
    const start = Number(/bytes=(\d+)-/.exec(headers.range ?? '')?.[1] ?? 0);
    response.writeHead(start === 0 ? 200 : 206);
    createReadStream(file, { start })
      .on('data', (piece) => count(url, piece.length))
      .pipe(response);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.teardown(() => server.close());
  const publish = async (
    imageFile: string,
    keyWords: readonly string[] = ['--development'],
  ): Promise<PreparedVersion> => {
    await trivet(['publish', site, path.dirname(imageFile), '--channel', 'stable', ...keyWords]);
    const published = readFileSync(path.join(site, indexPath));
    const release = (): void => {
      index = published;
      downloadedBytes.clear();
    };
    return { imageFile, release };
  };
  return {
    port: (server.address() as AddressInfo).port,
    downloadedBytes,
    sizeOf: (file) => statSync(path.join(site, file)).size,
    publish,
    prepare: async (recipe, version, more = '') => {
      const newer = path.join(directory, `${version}.yaml`);
      writeFileSync(newer, `extends: ${path.resolve(recipe)}\nversion: "${version}"\n${more}`);
      return publish(
        await buildRecipe(newer, { outputDirectory: path.join(directory, version), quiet: true }),
      );
    },
  };
}
