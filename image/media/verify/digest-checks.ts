/** Compares the image and the files beside it with SHA256SUMS, and checks the signature of SHA256SUMS. */
import { existsSync } from 'node:fs';
import path from 'node:path';
import { parseSums, signatureName, sumsName } from '../../builder/disk/sums.ts';
import { sha256OfFile } from '../../builder/disk/write-disk.ts';
import { isSignedBy } from '../../builder/signing/image-keys.ts';
import { type ImageFile, readOptional } from '../inspect/image-file.ts';
import { expectedPublicKey, type KeySource } from './expected-keys.ts';
import { type CheckResult, failed, fetchAgain, passed, runCheck } from './result.ts';

type BuiltFile = Pick<ImageFile, 'file' | 'directory'>;

export async function checkDigests(image: BuiltFile): Promise<CheckResult> {
  const name = 'digests';
  return runCheck(name, async () => {
    const sums = await readOptional(path.join(image.directory, sumsName));
    if (sums === null) {
      return failed(
        name,
        `there is no ${sumsName} beside the image`,
        "copy it from the build's output directory",
      );
    }
    const digests = parseSums(sums.toString());
    const own = path.basename(image.file);
    if (!digests.has(own))
      return failed(name, `${sumsName} does not name ${own}`, 'keep the names that the build gave');
    if (!existsSync(image.file)) return failed(name, `there is no ${image.file}`, 'check its path');
    const here: string[] = [];
    const wrong: string[] = [];
    for (const [file, digest] of digests) {
      const absolute = path.join(image.directory, file);
      if (!existsSync(absolute)) continue;
      here.push(file);
      if ((await sha256OfFile(absolute)) !== digest) wrong.push(file);
    }
    if (wrong.length > 0) {
      return failed(
        name,
        `changed since the build: ${wrong.join(', ')} (of ${here.length} files)`,
        fetchAgain,
      );
    }
    const absent = digests.size - here.length;
    return passed(
      name,
      `${here.length} files are unchanged since the build${absent === 0 ? '' : `, ${absent} are not in this directory`}`,
    );
  });
}

export async function checkSumsSignature(image: BuiltFile, source: KeySource): Promise<CheckResult> {
  const name = 'signature';
  const key = await expectedPublicKey(image, source);
  if (key === null)
    return failed(
      name,
      'there is no image.pub beside the image',
      'put it there, or name the key: --public-key',
    );
  return runCheck(name, async () => {
    const sums = await readOptional(path.join(image.directory, sumsName));
    const signature = await readOptional(path.join(image.directory, signatureName));
    if (sums === null || signature === null) {
      const lacking = sums === null ? sumsName : signatureName;
      return failed(
        name,
        `there is no ${lacking} beside the image`,
        "copy it from the build's output directory",
      );
    }
    if (isSignedBy(key.key, sums, signature)) return passed(name, `${sumsName} is signed by ${key.trust}`);
    return failed(
      name,
      `${sumsName} is not signed by ${key.trust}`,
      `do not use this image: somebody else signed ${sumsName}, or it was changed`,
    );
  });
}
