/** The host's files, without blocking the thread. */
export {
  access,
  appendFile,
  copyFile,
  type FileHandle,
  glob,
  lstat,
  mkdir,
  open,
  readdir,
  readFile,
  readlink,
  rename,
  rm,
  stat,
  statfs,
  writeFile,
} from 'node:fs/promises';
