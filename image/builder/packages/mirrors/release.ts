/** Verifies and reads a suite's InRelease file, which has the digests of all its package lists. */
import { type Expected, MirrorError } from './download.ts';

/** The Debian release from which images and tools are made. archive-keys.asc has its keys. */
export const release = 'trixie';
export const releaseNumber = '13';
/** The major version of the release's package `nodejs`, for checks that download nothing. */
export const releaseNodeMajor = '20';

export interface Release {
  readonly suite: string;
  /** The signed text. Nothing outside of the signature is ever read. */
  readonly text: string;
  readonly date: Date;
  readonly validUntil: Date | null;
  /** By their paths below the suite's folder. */
  readonly files: ReadonlyMap<string, Expected>;
}

/** @throws MirrorError unless one of the keys has signed the file for this suite. */
export async function verifyRelease(file: string, suite: string, keys: string): Promise<Release> {
  const text = await verifySignature(file, keys);
  const field = (name: string): string | undefined => new RegExp(`^${name}: (.+)$`, 'm').exec(text)?.[1];
  // The same keys sign other suites, so a mirror could otherwise pass off one of them as this suite.
  if (field('Codename') !== suite)
    throw new MirrorError('foreign', `it has the suite ${field('Codename')} in place of ${suite}`);
  const lines = [...text.matchAll(/^ ([0-9a-f]{64}) +(\d+) (\S+)$/gm)];
  const validUntil = field('Valid-Until');
  return {
    suite,
    text,
    date: new Date(field('Date') ?? 0),
    validUntil: validUntil === undefined ? null : new Date(validUntil),
    files: new Map(
      lines.map(([, sha256 = '', size, name = '']) => [name, { sha256, sizeBytes: Number(size) }]),
    ),
  };
}

async function verifySignature(cleartextMessage: string, armoredKeys: string): Promise<string> {
  const { readCleartextMessage, readKeys, verify } = await import('openpgp');
  const verificationKeys = await readKeys({ armoredKeys });
  try {
    const message = await readCleartextMessage({ cleartextMessage });
    // Without a date, a slow clock does not make a signature look forged. Valid-Until limits the age.
    const { data, signatures } = await verify({ message, verificationKeys, date: null });
    // Debian also signs with the keys of its neighbouring releases, so one good signature suffices.
    await Promise.any(signatures.map(({ verified }) => verified));
    return data;
  } catch {
    throw new MirrorError('foreign', 'its InRelease file has no valid signature by Debian');
  }
}
