/** Extracts from npm's lock file what an installed Trivet needs to build its executable. */
import type { LockedPackage } from '../build/binary/locked-package.ts';

interface LockEntry extends LockedPackage {
  readonly dev?: boolean;
  readonly optional?: boolean;
  readonly devOptional?: boolean;
}

/** Returns the production dependencies and Linux's Node as JSON. */
export function formatLockedPackages(packageLock: string): string {
  const entries = Object.entries<LockEntry>(JSON.parse(packageLock).packages)
    .filter(
      ([folder, { dev, optional, devOptional }]) =>
        folder.startsWith('node_modules/node-linux-') || (folder !== '' && !dev && !optional && !devOptional),
    )
    .map(([folder, { version, integrity }]) => [folder, { version, integrity }]);
  return `${JSON.stringify(Object.fromEntries(entries), null, 2)}\n`;
}
