/** Extracts from npm's lock file what an installed Trivet needs to build its executable. */
import type { LockedPackage } from '../builder/binary/locked-package.ts';

interface LockEntry extends LockedPackage {
  readonly optional?: boolean;
  readonly devOptional?: boolean;
}

const tools = /node_modules\/(node-linux-\w+|@yao-pkg\/pkg|esbuild|postject)$/;

/** Returns the production dependencies, Linux's Node and the packagers as JSON. */
export function formatLockedPackages(packageLock: string): string {
  const entries = Object.entries<LockEntry>(JSON.parse(packageLock).packages)
    .filter(
      ([folder, { dev, optional, devOptional }]) =>
        tools.test(folder) || (folder !== '' && !dev && !optional && !devOptional),
    )
    .map(([folder, { version, integrity, dev }]) => [folder, { version, integrity, dev }]);
  return `${JSON.stringify(Object.fromEntries(entries), null, 2)}\n`;
}
