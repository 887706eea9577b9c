/** Reads the entries of a package list. Pure. */
import { BuildError } from '../../base/build-error.ts';
import type { ArchiveName, Package } from './package.ts';

/** Returns the first entry of each name. */
export function parseStanzas(text: string): Package[] {
  const seen = new Map<string, Package>();
  for (const stanza of text.split(/\n\n+/)) {
    if (stanza.trim() === '') continue;
    const field = (name: string): string => {
      const value = new RegExp(`^${name}: (.+)$`, 'm').exec(stanza)?.[1];
      if (value === undefined) {
        throw new BuildError(
          'packages',
          `A package list holds an entry without "${name}": ${stanza.slice(0, 80)}`,
        );
      }
      return value;
    };
    const filePath = field('Filename');
    // The path names the archive: files of the security archive are below pool/updates/.
    const archive: ArchiveName = filePath.startsWith('pool/updates/') ? 'debian-security' : 'debian';
    const name = field('Package');
    if (seen.has(name)) continue;
    seen.set(name, {
      name,
      version: field('Version'),
      architecture: field('Architecture'),
      archive,
      path: filePath,
      sizeBytes: Number(field('Size')),
      sha256: field('SHA256'),
    });
  }
  return [...seen.values()];
}
