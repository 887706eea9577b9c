/** A server on loopback with Debian's layout and its own signing key, and hosts that use it. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import { createCleartextMessage, generateKey, sign } from 'openpgp';
import type { Test } from 'tap';
import { parseHostOptions } from '../mirrors/host-options.ts';
import { Mirrors } from '../mirrors/mirrors.ts';
import { type MirrorSettings, readMirrorSettings } from '../mirrors/settings.ts';
import type { Package } from '../package.ts';

const newKey = (name: string) => generateKey({ userIDs: [{ name }], format: 'object' });
const keys = { debian: await newKey('archive'), vendor: await newKey('vendor') };
const sha256Of = (bytes: string | Buffer): string => createHash('sha256').update(bytes).digest('hex');

/** A package whose content is its name. */
export function mockPackage(name: string): Package {
  return {
    name,
    version: '1',
    architecture: 'all',
    archive: 'debian',
    path: `pool/${name}.deb`,
    sizeBytes: name.length,
    sha256: sha256Of(name),
  };
}

export async function serve(t: Test, listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.teardown(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

interface SuiteOptions {
  readonly list?: string;
  readonly fields?: readonly string[];
  readonly signer?: keyof typeof keys;
}

/** Serves the archives at /debian and /security. */
export async function startMirror(t: Test) {
  const files = new Map<string, string | Buffer>();
  const url = await serve(t, ({ url = '' }, response) =>
    response.writeHead(files.has(url) ? 200 : 404).end(files.get(url)),
  );
  const publish = async (archive: string, suite: string, options: SuiteOptions = {}): Promise<void> => {
    const list = gzipSync(options.list ?? '');
    const names = ['amd64', 'arm64'].map((architecture) => `main/binary-${architecture}/Packages.gz`);
    const text = [
      `Codename: ${suite}`,
      'Date: Sat, 31 Jan 2026 20:00:00 UTC',
      ...(options.fields ?? []),
      'SHA256:',
      ...names.map((name) => ` ${sha256Of(list)} ${list.length} ${name}`),
    ].join('\n');
    const signingKeys = keys[options.signer ?? 'debian'].privateKey;
    const folder = `/${archive}/dists/${suite}`;
    files.set(
      `${folder}/InRelease`,
      await sign({ message: await createCleartextMessage({ text }), signingKeys }),
    );
    for (const name of names) files.set(`${folder}/${name}`, list);
  };
  await publish('debian', 'trixie');
  await publish('debian', 'trixie-updates');
  await publish('security', 'trixie-security');
  return {
    url,
    files,
    publish,
    variables: { TRIVET_MIRROR: `${url}/debian`, TRIVET_SECURITY_MIRROR: `${url}/security` },
  };
}

/** A computer that has only these files, so that no test finds a real mirror. */
export function mockHost(t: Test, files: Readonly<Record<string, string>> = {}, aptOptions = '') {
  const root = mkdtempSync(path.join(tmpdir(), 'trivet-host-'));
  t.teardown(() => rmSync(root, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(root, name)), { recursive: true });
    writeFileSync(path.join(root, name), text);
  }
  const mirrors = (variables: NodeJS.ProcessEnv = {}, ask: MirrorSettings['ask'] = null): Mirrors => {
    const settings = readMirrorSettings({ XDG_CONFIG_HOME: root, ...variables }, root);
    return new Mirrors(
      { ...settings, keys: keys.debian.publicKey.armor(), ask },
      parseHostOptions(aptOptions),
    );
  };
  return { root, cache: { directory: path.join(root, 'cache') }, mirrors };
}
