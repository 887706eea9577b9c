/** Keeps repositories in a directory, in restic's own layout. So restic can also read them directly. */
import { createHash } from 'node:crypto';
import path from 'node:path';
import { mkdir, open, readdir, rename, rm, stat } from '../../../base/host/async-files.ts';
import { createReadStream } from '../../../base/host/files.ts';
import { dateNow } from '../../../base/host/time.ts';
import type { FileAnswer, FileRequest } from '../../../cluster/backup/repository.ts';

const suffix = '.part';
/** A partial file of this age was cut off. */
const abandonedMilliseconds = 3_600_000;

/**
 * @param request must have passed its schema, which keeps names inside of the directory
 * @param roomBytes the free space beyond the reserve
 */
export async function answerFromDirectory(
  directory: string,
  request: FileRequest,
  roomBytes: number,
): Promise<FileAnswer> {
  const file = path.join(directory, request.name.replace(/\bdata\/(..)/, 'data/$1/$1'));
  switch (request.action) {
    case 'write':
      await write(file, request, roomBytes).catch(async (error: unknown) => {
        await rm(`${file}${suffix}`, { force: true });
        throw error;
      });
      return {};
    case 'read': {
      await using handle = await open(file).catch(nullIfMissing);
      if (handle === null) return {};
      const { buffer, bytesRead } = await handle.read(
        Buffer.alloc(request.length),
        0,
        request.length,
        request.offset,
      );
      return { size: (await handle.stat()).size, data: buffer.toString('base64', 0, bytesRead) };
    }
    case 'list':
      return await list(file, request.dropsPartial);
    case 'remove':
      await rm(file, { force: true });
      return {};
  }
}

async function write(
  file: string,
  { offset, data, isLast, keepsReserve }: FileRequest & { action: 'write' },
  roomBytes: number,
): Promise<void> {
  if (keepsReserve && Buffer.byteLength(data, 'base64') > roomBytes)
    throw Object.assign(new Error('only the reserve is left'), { code: 'ENOSPC' });
  const partial = `${file}${suffix}`;
  await mkdir(path.dirname(file), { recursive: true, mode: 0o700 });
  await using handle = await open(partial, offset === 0 ? 'w' : 'a', 0o600);
  await handle.writeFile(data, 'base64');
  if (!isLast) return;
  // restic names each file but the configuration by its digest.
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(partial)) hash.update(chunk);
  if (!['config', hash.digest('hex')].includes(path.basename(file)))
    throw new Error('A file of the backup was damaged in transit: try again.');
  await handle.sync();
  await rename(partial, file);
  await using parent = await open(path.dirname(file));
  await parent.sync();
}

async function list(directory: string, dropsPartial = false): Promise<FileAnswer> {
  const files = [];
  for (const entry of (await readdir(directory, { recursive: true }).catch(nullIfMissing)) ?? []) {
    const file = path.join(directory, entry);
    const status = await stat(file).catch(nullIfMissing);
    if (!status?.isFile()) continue;
    if (!entry.endsWith(suffix)) files.push({ name: path.basename(entry), size: status.size });
    else if (dropsPartial || Math.abs(dateNow() - status.mtimeMs) > abandonedMilliseconds)
      await rm(file, { force: true });
  }
  return { files };
}

function nullIfMissing(error: NodeJS.ErrnoException): null {
  if (error.code === 'ENOENT') return null;
  throw error;
}
