/** Makes small update files for tests, in the output directories of builds. */
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { BuildReport } from '../../builder/report.ts';
import { fingerprintOfDirectory } from '../../builder/signing/find-keys.ts';
import { signFile } from '../../builder/signing/image-keys.ts';
import { readPrivateKey } from '../../builder/signing/key-files.ts';
import { readUpdateKey } from '../../builder/signing/shared-secrets.ts';
import { keyFingerprintLine } from '../../builder/updates/key-fingerprint.ts';
import { type UpdateSource, writeUpdate } from '../../builder/updates/write-update.ts';

export interface SmallBuild {
  readonly version: string;
  readonly name?: string;
  /** A text in the update: updates with different texts have different digests. */
  readonly content?: string;
  /** The directory of the keys whose update key the version has. Default: none. */
  readonly bringsKeyOf?: string;
  /** Encrypt the update with the update key of the signing keys. */
  readonly isEncrypted?: boolean;
  /** The field `updates` of `build.json`. Builds by older versions of Trivet do not have it. */
  readonly updates?: BuildReport['updates'];
}

/**
 * Writes `trivet-NAME-VERSION.update` and `build.json` into the directory, and returns the update's path.
 * @param keys the directory with the image key
 */
export async function makeBuild(directory: string, keys: string, build: SmallBuild): Promise<string> {
  const { version, name = 'kitchen', content = '', updates } = build;
  const work = path.join(directory, 'work');
  mkdirSync(work, { recursive: true });
  const fingerprint = build.bringsKeyOf && (await fingerprintOfDirectory(build.bringsKeyOf));
  const sources = (['root', 'verity', 'kernel'] as const).map((kind): UpdateSource => {
    const file = path.join(work, kind);
    writeFileSync(
      file,
      `${kind} of ${name} ${version} ${content}${fingerprint ? `\n${keyFingerprintLine(fingerprint)}` : ''}`,
    );
    return { kind, file };
  });
  const update = `trivet-${name}-${version}.update`;
  const filePrivateKey = await readPrivateKey(path.join(keys, 'image.key'), 'ed25519');
  await writeUpdate({
    cache: { directory: path.join(work, 'cache') },
    output: path.join(directory, update),
    workDirectory: work,
    manifest: { name, version, architecture: 'x86_64', target: 'cloud', rootHash: 'ab'.repeat(32) },
    sources,
    updateKey: build.isEncrypted ? await readUpdateKey(keys) : undefined,
    sign: (bytes) => signFile({ filePrivateKey }, bytes),
  });
  const report = { name, version, files: { update }, updates };
  writeFileSync(path.join(directory, 'build.json'), JSON.stringify(report));
  return path.join(directory, update);
}
