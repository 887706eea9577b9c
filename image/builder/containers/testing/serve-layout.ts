/**
 * Serves the OCI layout in the given directory as a registry, by digest only. Prints the port, and ends with
 * its standard input.
 */
import { existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';

const server = createServer(({ url = '' }, answer) => {
  const [, kind, hex = 'none'] = /\/(manifests|blobs)\/sha256:(\w+)/.exec(url) ?? [];
  const file = path.join(process.argv[2] ?? '', 'blobs/sha256', hex);
  if (!existsSync(file)) return void answer.writeHead(404).end();
  const content = readFileSync(file);
  const type = kind === 'manifests' ? 'vnd.oci.image.manifest.v1+json' : 'octet-stream';
  answer.writeHead(200, { 'content-type': `application/${type}`, 'content-length': content.length });
  answer.end(content);
});
server.listen(0, '127.0.0.1', () => console.log((server.address() as AddressInfo).port));
process.stdin.on('end', () => process.exit()).resume();
