/** A registry in the test's process, which the containerd of a private host reaches on its own loopback. */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import path from 'node:path';
import { createInterface } from 'node:readline';
import type { Test } from 'tap';
import type { Engine } from '../../engine/testing/engine.ts';

export interface ServedRegistry {
  readonly host: string;
  /** The self-signed certificate. */
  readonly ca: string;
  /** The path of each request, and its `USER:PASSWORD` after a space. */
  readonly requests: string[];
}

/** Passes TCP connections to the unix socket in its argument, and prints its port. */
const relay = `const server = net.createServer((a) => stream.pipeline(a, net.connect(process.argv[1]), a, () => {}));
server.listen(0, '127.0.0.1', () => console.log(server.address().port));
process.stdin.on('end', () => process.exit()).resume();`;

/** Every repository has an image of its own. If its name contains "stall", the layer stops after 3 MB. */
export async function serveRegistry(
  t: Test,
  { containerd }: Engine,
  { name, tls = false, login = '' }: { name: string; tls?: boolean; login?: string },
): Promise<ServedRegistry> {
  const at = (ending: string): string => path.join(containerd.directory, `${name}.${ending}`);
  const words = 'req -x509 -newkey ed25519 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1';
  execFileSync('openssl', [...words.split(' '), '-keyout', at('key'), '-out', at('pem')], {
    stdio: 'ignore',
  });
  const ca = readFileSync(at('pem'), 'utf8');
  const requests: string[] = [];
  const handle: http.RequestListener = (request, response) => {
    const given = Buffer.from(
      request.headers.authorization?.slice('Basic '.length) ?? '',
      'base64',
    ).toString();
    requests.push(`${request.url} ${given}`);
    if (given === login) answer(request.url ?? '', response);
    else response.writeHead(401, { 'www-authenticate': 'Basic realm="test"' }).end();
  };
  const server = tls
    ? https.createServer({ key: readFileSync(at('key')), cert: ca }, handle)
    : http.createServer(handle);
  await once(server.listen(at('sock')), 'listening');
  const child = containerd.host.spawnInNetwork(process.execPath, ['-e', relay, at('sock')]);
  t.teardown(() => {
    child.stdin?.end();
    server.close().closeAllConnections();
  });
  const [port] = await once(createInterface(child.stdout!), 'line');
  return { host: `127.0.0.1:${port}`, ca, requests };
}

function answer(url: string, response: http.ServerResponse): void {
  const [, repository = '', name] = /^\/v2\/(.+)\/(?:manifests|blobs)\/([^?]+)/.exec(url) ?? [];
  // An archive ends at its first zeros. The name behind them gives each repository another digest.
  const layer = blobOf('layer.v1.tar', Buffer.concat([Buffer.alloc(4e6), Buffer.from(repository)]));
  const architecture = process.arch === 'x64' ? 'amd64' : process.arch;
  const rootfs = { type: 'layers', diff_ids: [layer.about.digest] };
  const config = blobOf('config.v1+json', Buffer.from(JSON.stringify({ architecture, os: 'linux', rootfs })));
  const parts = { schemaVersion: 2, config: config.about, layers: [layer.about] };
  const manifest = blobOf('manifest.v1+json', Buffer.from(JSON.stringify(parts)));
  const { about, bytes } = [layer, config].find((blob) => blob.about.digest === name) ?? manifest;
  response.writeHead(200, {
    'content-type': about.mediaType,
    'content-length': about.size,
    'docker-content-digest': about.digest,
  });
  if (about === layer.about && repository.includes('stall')) response.write(bytes.subarray(0, 3e6));
  else response.end(bytes);
}

function blobOf(kind: string, bytes: Buffer) {
  const digest = `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
  return { bytes, about: { mediaType: `application/vnd.oci.image.${kind}`, digest, size: bytes.length } };
}
