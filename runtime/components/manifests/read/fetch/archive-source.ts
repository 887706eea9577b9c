/** Fetches an archive. It is unpacked only after its hash or its signature was checked. */
import { hash } from 'node:crypto';
import { gunzipSync } from 'node:zlib';
import { decodeEntries, TarError } from '../../../../base/formats/tar/decode.ts';
import { requireText } from '../../../../config/read-yaml.ts';
import type { Server } from '../../../downloads/client.ts';
import { showUrl } from '../../../downloads/download-error.ts';
import { download, refuseWebPage } from './download.ts';
import type { FetchRequest, SourceFile, SourceFiles } from './fetched.ts';
import { limits, refuseExcess, requireWithin } from './limits.ts';
import { stepsOf } from './path-steps.ts';
import { SourceError } from './source-error.ts';
import { requireSignature } from './ssh-signature.ts';

/** The value for `ssh-keygen -Y sign -n`. */
const namespace = 'trivet-manifests';

/** Returns null if the cluster has already accepted this archive. Rejects with `SourceError`. */
export async function fetchArchive(address: string, request: FetchRequest): Promise<SourceFiles | null> {
  const { sha256, folder = '' } = request.source;
  const server = { url: new URL(address), credentials: request.credentials };
  if (sha256 === undefined) return await fetchSigned(server, request);
  const bytes = await downloadFile(server, server.url);
  if (hash('sha256', bytes) !== sha256)
    throw new SourceError(
      `${showUrl(server.url)} does not have the configured SHA-256: upload the right file, or correct "sha256".`,
    );
  return { revision: { kind: 'archive', sha256, signed: null }, files: unpackArchive(bytes, folder) };
}

async function fetchSigned(server: Server, request: FetchRequest): Promise<SourceFiles | null> {
  const { source, accepted, hasList } = request;
  const before = accepted?.kind === 'archive' ? accepted : null;
  const signatureUrl = new URL(server.url);
  signatureUrl.pathname += '.sig';
  const signature = await downloadFile(server, signatureUrl);
  const signatureHash = hash('sha256', signature);
  if (hasList && before?.signed?.signatureHash === signatureHash) return null;
  const data = await downloadFile(server, server.url);
  const title = showUrl(server.url);
  requireSignature({ title, data, signature: signature.toString(), namespace }, source.signers ?? []);
  const files = unpackArchive(data, source.folder ?? '');
  const [sha256, serial] = [hash('sha256', data), serialIn(files)];
  if (before?.signed && before.sha256 !== sha256 && serial <= before.signed.serial)
    throw new SourceError(
      `${title} has the serial ${serial}, but the cluster has accepted an archive with the serial ${before.signed.serial}: upload the newest archive, or sign one with a higher serial.`,
    );
  return { revision: { kind: 'archive', sha256, signed: { serial, signatureHash } }, files };
}

async function downloadFile(server: Server, url: URL): Promise<Buffer> {
  const { bytes } = await download(server, url);
  refuseWebPage(bytes, url);
  return bytes;
}

function serialIn(files: readonly SourceFile[]): number {
  const bytes = files.find(({ path }) => path === 'serial')?.bytes ?? null;
  const text = bytes === null ? '' : requireText(bytes, 'serial').trim();
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw new SourceError(
    'A signed archive needs the file "serial" in the source’s folder, with a number that grows with each archive: write it with "date +%s > serial", or correct "folder".',
  );
}

/**
 * Returns the files in a folder of the archive, and in the folders below it.
 * @throws SourceError
 */
function unpackArchive(archive: Buffer, folder: string): readonly SourceFile[] {
  const isCompressed = archive[0] === 0x1f && archive[1] === 0x8b;
  try {
    return filesIn(isCompressed ? gunzip(archive) : archive, stepsOf(folder));
  } catch (error) {
    if (!(error instanceof TarError)) throw error;
    throw new SourceError(
      `The archive is not a complete .tar.gz or .tar file (${error.message}): make it with "tar -czf".`,
    );
  }
}

function gunzip(archive: Buffer): Buffer {
  try {
    return gunzipSync(archive, { maxOutputLength: limits.unpackedBytes.max });
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw code === 'ERR_BUFFER_TOO_LARGE' ? refuseExcess('unpackedBytes') : new TarError(message);
  }
}

function filesIn(tar: Buffer, folder: readonly string[]): readonly SourceFile[] {
  const read = (offset: number, length: number): Buffer => tar.subarray(offset, offset + length);
  // A later entry replaces an earlier one with the same path, as in tar.
  const files = new Map<string, Buffer | null>();
  let count = 0;
  for (const { name, kind, offset, sizeBytes } of decodeEntries(read)) {
    count += 1;
    requireWithin('entries', count);
    const bytes = read(offset, sizeBytes);
    if (bytes.length !== sizeBytes) throw new TarError('it ends within a file');
    const steps = stepsOf(name);
    if (kind !== 'directory' && folder.every((step, at) => steps[at] === step))
      files.set(steps.slice(folder.length).join('/'), kind === 'file' ? bytes : null);
  }
  return [...files].map(([path, bytes]) => ({ path, bytes }));
}
