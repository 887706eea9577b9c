/** Reads from a Git server by the smart HTTP protocol, version 0 (gitprotocol-http, gitprotocol-pack). */
import type { Server } from '../../../downloads/client.ts';
import { requestedPause, showUrl } from '../../../downloads/download-error.ts';
import { download, refuseWebPage } from './download.ts';
import { type GitObjects, readPack } from './git-pack.ts';
import { SourceError } from './source-error.ts';

export interface GitRemote {
  /** Object ids by name, such as `refs/heads/main`. `refs/tags/NAME^{}` is the commit of an annotated tag. */
  readonly refs: ReadonlyMap<string, string>;
  /** Fetches a commit or tag with its files, but without its history. */
  readonly fetchSnapshot: (id: string) => Promise<GitObjects>;
  /** Like `fetchSnapshot`, but without the files' contents if the server can send them separately. */
  readonly fetchOutline: (id: string) => Promise<GitObjects>;
  /** Fetches at least these contents of the snapshot `id`. */
  readonly fetchBlobs: (id: string, blobs: readonly string[]) => Promise<GitObjects>;
  /** Fetches a commit and its ancestors, except the commit `since` and its ancestors. */
  readonly fetchHistory: (range: { readonly commit: string; readonly since: string }) => Promise<GitObjects>;
}

const service = 'git-upload-pack';
const flush = '0000';
/** A server's message is cut after this many characters. */
const maxMessageLength = 150;

/** Asks the server for its branches and tags. All functions reject with `SourceError`. */
export async function openRemote(server: Server): Promise<GitRemote> {
  const address = new URL(`${showUrl(server.url).replace(/\/+$/, '')}/info/refs?service=${service}`);
  const { url, bytes } = await download(server, address);
  const { refs, capabilities } = parseAdvertisement(bytes, server.url);
  const fetch = async (id: string, options: readonly string[], haves: readonly string[]) => {
    // Azure DevOps refuses clients without `multi_ack`. It only adds ACK lines, which `packIn` skips.
    const acks = capabilities.includes('multi_ack_detailed') ? 'multi_ack_detailed' : 'multi_ack';
    const used = [acks, 'side-band-64k', 'ofs-delta', 'no-progress', 'shallow', 'filter'];
    const want = ['want', id, ...used.filter((name) => capabilities.includes(name))].join(' ');
    const body = [...[want, ...options].map(packet), flush, ...[...haves, 'done'].map(packet)].join('');
    const headers = {
      'content-type': `application/x-${service}-request`,
      accept: `application/x-${service}-result`,
    };
    // The address is relative to the first answer, which may have been redirected.
    const answer = await download(server, new URL(`../${service}`, url), {
      headers,
      body: Buffer.from(body),
    });
    refuseWebPage(answer.bytes, server.url);
    return readPack(packIn(answer.bytes));
  };
  const depth = capabilities.includes('shallow') ? ['deepen 1'] : [];
  const canFilter = capabilities.includes('filter');
  const fetchSnapshot = (id: string) => fetch(id, depth, []);
  return {
    refs,
    fetchSnapshot,
    fetchOutline: (id) =>
      canFilter && capabilities.includes('allow-reachable-sha1-in-want')
        ? orElse(fetch(id, [...depth, 'filter blob:none'], []), () => fetchSnapshot(id))
        : fetchSnapshot(id),
    fetchBlobs: (id, [first = '', ...others]) => {
      const wants = others.map((blob) => `want ${blob}`);
      return orElse(fetch(first, wants, []), () => fetchSnapshot(id));
    },
    fetchHistory: ({ commit, since }) => {
      const fetchWith = (...options: readonly string[]) => fetch(commit, options, [`have ${since}`]);
      return canFilter
        ? orElse(fetchWith('filter tree:0'), () => fetchWith('filter blob:none'))
        : fetchWith();
    },
  };
}

/** A server does not announce which filters and objects it allows. So a plainer request follows a refusal. */
function orElse(attempt: Promise<GitObjects>, plainer: () => Promise<GitObjects>): Promise<GitObjects> {
  return attempt.catch((error: unknown) => {
    if (error instanceof SourceError && requestedPause(error) === 0) return plainer();
    throw error;
  });
}

function parseAdvertisement(bytes: Buffer, url: URL) {
  refuseWebPage(bytes, url);
  if (!bytes.toString('latin1', 4, 40).startsWith(`# service=${service}`))
    throw new SourceError(
      `${showUrl(url)} is not a Git repository with smart HTTP: use the https URL for "git clone".`,
    );
  const refs = new Map<string, string>();
  let capabilities: readonly string[] = [];
  for (const payload of packetsIn(bytes)) {
    const [line = '', offered] = payload.toString('utf8').trimEnd().split('\0');
    if (offered !== undefined) capabilities = offered.split(' ');
    if (/^[0-9a-f]{40} /.test(line)) refs.set(line.slice(41), line.slice(0, 40));
  }
  if (capabilities.includes('object-format=sha256'))
    throw new SourceError('The repository has SHA-256 ids, which are not supported: use an archive.');
  return { refs, capabilities };
}

/**
 * Returns the pack in an answer. The server either splits the pack into packets of side band 1, or appends it
 * unchanged after the last packet.
 */
function packIn(answer: Buffer): Buffer {
  const pack = Buffer.alloc(answer.length);
  let length = 0;
  for (const payload of packetsIn(answer)) {
    if (startsWith(payload, 'PACK')) return payload;
    if (payload[0] === 3) throw refusal(payload.subarray(1));
    if (payload[0] === 1) length += payload.copy(pack, length, 1);
  }
  return pack.subarray(0, length);
}

/** Yields the payload of each packet that is not empty. If a pack follows the packets, yields it last. */
function* packetsIn(bytes: Buffer): Generator<Buffer> {
  for (let at = 0; at < bytes.length;) {
    const head = bytes.toString('latin1', at, at + 4);
    if (head === 'PACK') return yield bytes.subarray(at);
    // The length includes its own four digits. A length below 4 marks a separator between sections.
    const end = at + Math.max(4, Number.parseInt(head, 16));
    if (!/^[0-9a-f]{4}$/i.test(head) || end > bytes.length)
      throw new SourceError('The answer of the Git server is damaged: check the server and the proxy.');
    const payload = bytes.subarray(at + 4, end);
    if (startsWith(payload, 'ERR ')) throw refusal(payload.subarray(4));
    if (payload.length > 0) yield payload;
    at = end;
  }
}

function packet(line: string): string {
  return `${(line.length + 5).toString(16).padStart(4, '0')}${line}\n`;
}

function startsWith(bytes: Buffer, text: string): boolean {
  return bytes.toString('latin1', 0, text.length) === text;
}

function refusal(message: Buffer): SourceError {
  const text = message.toString('latin1', 0, maxMessageLength).replace(/[^\x20-\x7e]+/g, ' ');
  return new SourceError(`The Git server refuses ("${text.trim()}"): check that the commit was pushed.`);
}
