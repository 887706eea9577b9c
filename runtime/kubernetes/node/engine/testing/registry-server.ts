/**
 * Runs an image registry with one image, for tests. This program runs in the network of a private host until
 * its standard input ends. Arguments: the archive of the image's only layer, the image's path, and
 * `USER:PASSWORD`. Prints the port of the registry.
 */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';

const [layerFile = '', image = '', login = ''] = process.argv.slice(2);
const mediaType = (kind: string): string => `application/vnd.oci.image.${kind}`;
const blobs = new Map<string, Buffer>();

function addBlob(kind: string, content: Buffer): { mediaType: string; digest: string; size: number } {
  const digest = `sha256:${createHash('sha256').update(content).digest('hex')}`;
  blobs.set(digest, content);
  return { mediaType: mediaType(kind), digest, size: content.length };
}

const layer = addBlob('layer.v1.tar', readFileSync(layerFile));
const config = addBlob(
  'config.v1+json',
  Buffer.from(
    JSON.stringify({
      architecture: process.arch === 'x64' ? 'amd64' : process.arch,
      os: 'linux',
      config: { Env: ['PATH=/bin'] },
      rootfs: { type: 'layers', diff_ids: [layer.digest] },
    }),
  ),
);
const manifest = addBlob(
  'manifest.v1+json',
  Buffer.from(
    JSON.stringify({ schemaVersion: 2, mediaType: mediaType('manifest.v1+json'), config, layers: [layer] }),
  ),
);

const server = http.createServer(({ url = '', method, headers }, answer) => {
  const expected = `Basic ${Buffer.from(login).toString('base64')}`;
  if (headers.authorization !== expected) {
    answer.writeHead(401, { 'www-authenticate': 'Basic realm="registry"' }).end();
    return;
  }
  const [, path, kind, name = ''] = /^\/v2\/(.+)\/(manifests|blobs)\/([^?]+)/.exec(url) ?? [];
  const digest = kind === 'manifests' && !name.startsWith('sha256:') ? manifest.digest : name;
  const content = blobs.get(digest);
  if (path !== image || content === undefined) {
    answer.writeHead(404).end();
    return;
  }
  answer.writeHead(200, {
    'content-type': digest === manifest.digest ? manifest.mediaType : 'application/octet-stream',
    'content-length': content.length,
    'docker-content-digest': digest,
  });
  answer.end(method === 'HEAD' ? undefined : content);
});
server.listen(0, '127.0.0.1', () => console.log((server.address() as AddressInfo).port));
process.stdin.on('end', () => process.exit()).resume();
