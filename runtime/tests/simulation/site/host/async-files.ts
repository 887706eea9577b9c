/** The functions of `node:fs/promises` on the running program's disk. */
import { disk, fileOf } from '../world/open-file.ts';
import { notSimulated } from '../world/system-error.ts';
import * as files from './files.ts';

const { delayed } = files;

export const access = delayed((file: string) => void disk().get(file));
export const appendFile = delayed((file: string, data: Uint8Array) =>
  files.writeFileSync(file, data, { flag: 'a' }),
);
export const copyFile = delayed((from: string, to: string) =>
  files.writeFileSync(to, files.readFileSync(from)),
);
export const glob = notSimulated('glob');
export const lstat = delayed(files.lstatSync);
export const mkdir = delayed(files.mkdirSync);
export const readdir = delayed(files.readdirSync);
export const readFile = delayed(files.readFileSync);
export const readlink = delayed(files.readlinkSync);
export const rename = delayed(files.renameSync);
export const rm = delayed(files.rmSync);
export const stat = delayed(files.statSync);
export const statfs = delayed(files.statfsSync);
export const writeFile = delayed(files.writeFileSync);

export const open = delayed((file: string, flags?: string | number) => {
  const fd = files.openSync(file, flags);
  const { inode } = fileOf(fd);
  const close = async (): Promise<void> => files.closeSync(fd);
  const sync = delayed(() => files.fsyncSync(fd));
  return {
    fd,
    stat: async () => files.statusOf(inode),
    read: delayed((buffer: Uint8Array, ...range: files.Range) => ({
      buffer,
      bytesRead: files.readSync(fd, buffer, ...range),
    })),
    write: delayed((data: Uint8Array, ...range: files.Range) => ({
      bytesWritten: files.writeSync(fd, data, ...range),
    })),
    writeFile: delayed((data: Uint8Array | string) => void files.writeSync(fd, data)),
    truncate: delayed((size: number) => disk().replace(inode, inode.read(0, size))),
    sync,
    datasync: sync,
    close,
    [Symbol.asyncDispose]: close,
  };
});
