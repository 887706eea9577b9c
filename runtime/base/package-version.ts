/** Tells a machine that was installed from a package (docs/linux-hosts.md) from all others. */
import path from 'node:path';

/** The `target` of packages for an ordinary Linux system. */
export const packageTarget = 'linux';

/** The directory of the installed version to which this executable belongs; null for any other executable. */
export const packageDirectory = /\/lib\/trivet\/versions\/[0-9a-f]+\/trivet$/.test(process.execPath)
  ? path.dirname(process.execPath)
  : null;
