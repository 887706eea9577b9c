/**
 * Makes a process behave like one on the platform in `TRIVET_TEST_PLATFORM`, as far as Linux can. Paths keep
 * their slashes.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import Database from 'better-sqlite3';

// The library chooses its native addon by the platform, so it must load first.
new Database().close();
const platform = process.env.TRIVET_TEST_PLATFORM;
Object.defineProperty(process, 'platform', { value: platform });

if (platform === 'win32') {
  for (const name of ['getuid', 'geteuid', 'getgid', 'getegid']) Reflect.deleteProperty(process, name);
  fs.fsyncSync = (descriptor) => {
    if (fs.fstatSync(descriptor).isDirectory()) throw new Error('EPERM: operation not permitted, fsync');
  };
  await using handle = await fs.promises.open(import.meta.filename);
  Object.getPrototypeOf(handle).sync = async function (this: typeof handle) {
    fs.fsyncSync(this.fd);
  };
  syncBuiltinESMExports();
}
