/** Downloads one file from a mirror, and compares it with its digest. */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { download as stream } from '../../../../runtime/base/http/download.ts';
import { reasonOf, remedyOf, StatusError } from '../../../../runtime/base/http/http-error.ts';
import { readBody } from '../../../../runtime/base/http/read-body.ts';
import { messageOf } from '../../../../runtime/base/message-of.ts';
import { type HostOptions, routeOf } from './host-options.ts';

export interface Expected {
  readonly sha256: string;
  readonly sizeBytes: number;
}

/** The message is a clause about the server. The caller adds the address and the correction. */
export class MirrorError extends Error {
  override readonly name = 'MirrorError';
  /** `foreign`: the server has a file, but not Debian's. */
  readonly code: 'missing' | 'foreign' | 'network';

  constructor(code: MirrorError['code'], message: string) {
    super(message);
    this.code = code;
  }
}

/** The limit for a file of unknown size. Debian's InRelease files have less than 200 kB. */
const maxUnknownBytes = 4 * 1024 * 1024;

/** @throws MirrorError */
export async function download(
  address: string,
  expected: Expected | null,
  host: HostOptions,
): Promise<Buffer> {
  const url = new URL(address);
  const maxBytes = Math.max(expected?.sizeBytes ?? 0, maxUnknownBytes);
  const bytes = await (url.protocol === 'file:' ? readLocal(url) : readRemote(url, maxBytes, host));
  if (/^\s*</.test(bytes.toString('utf8', 0, 256))) throw portal();
  if (expected !== null && createHash('sha256').update(bytes).digest('hex') !== expected.sha256)
    throw new MirrorError('foreign', "the file's digest differs");
  return bytes;
}

function portal(): MirrorError {
  return new MirrorError(
    'network',
    'it answers with a web page. If this network has a login page, open a browser and log in',
  );
}

function readLocal(url: URL): Promise<Buffer> {
  return readFile(url).catch((error) => Promise.reject(new MirrorError('missing', messageOf(error))));
}

async function readRemote(url: URL, maxBytes: number, host: HostOptions): Promise<Buffer> {
  const options = { ...(await routeOf(host, url)), mayLeaveTls: true, keepAlive: true };
  const bytes = await readBody(stream(url, options), maxBytes).catch((error) =>
    Promise.reject(explain(error)),
  );
  if (bytes === null) throw new MirrorError('foreign', 'the file is too large');
  return bytes;
}

function explain(error: unknown): MirrorError {
  if (error instanceof StatusError) {
    if (error.status === 511) return portal();
    // Buckets answer 403 for a file that they lack.
    return new MirrorError(
      [403, 404, 410].includes(error.status) ? 'missing' : 'network',
      `it answers ${error.message}`,
    );
  }
  const remedy = remedyOf(error, {
    authority: 'log in if this network has a login page, or name the CA in NODE_EXTRA_CA_CERTS',
    otherwise: 'check the address and the proxy',
  });
  return new MirrorError('network', `the connection fails (${reasonOf(error)}): ${remedy}`);
}
