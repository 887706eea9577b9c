/**
 * Builds an image again from the recipe and the lock file beside it. The private keys are not needed, because
 * the new image reuses the old image's signatures. These signatures have already been checked. If the result
 * has the same bytes, the image was made from exactly these sources.
 */

import { access, mkdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import type { PartitionTable } from '../../../runtime/base/formats/gpt/gpt.ts';
import { decodeCopies } from '../../../runtime/machine/updates/copies/copy-format.ts';
import { decodeHead } from '../../../runtime/machine/updates/format.ts';
import type { SignedDocument } from '../../../runtime/machine/updates/source/signed-document.ts';
import type { Cache } from '../../base/cache/cache.ts';
import type { Progress } from '../../base/progress.ts';
import { buildImage } from '../../builder/build.ts';
import { sha256OfFile } from '../../builder/disk/write-disk.ts';
import type { BuildReport } from '../../builder/report.ts';
import { publicKeyFile, readPublicKey } from '../../builder/signing/key-files.ts';
import { reuseSignatures } from '../../builder/signing/reuse-signatures.ts';
import { signatureName } from '../../builder/signing/sign-sums.ts';
import type { Signer } from '../../builder/signing/signer.ts';
import type { Tools } from '../../builder/tools/tools.ts';
import type { BootPartition } from '../inspect/boot-partition.ts';
import { type ImageFile, pathBesideImage, readOptional } from '../inspect/image-file.ts';
import { inspectKeys } from '../inspect/signatures.ts';
import { describeDifference } from './compare.ts';
import { readDescription } from './description-check.ts';
import { type CheckResult, failed, fetchAgain, passed, runCheck } from './result.ts';

export interface RebuildOptions {
  readonly image: ImageFile;
  readonly table: PartitionTable;
  readonly tools: Tools;
  readonly cache: Cache;
  readonly progress: Progress;
  readonly boot: BootPartition | null;
  /** The file with the root file system. */
  readonly rootFile: string;
  /** Whether all earlier checks have passed. */
  readonly isSound: boolean;
  readonly workDirectory: string;
}

const name = 'rebuild';

export async function checkRebuild(options: RebuildOptions): Promise<CheckResult> {
  const { image } = options;
  if (!options.isSound || options.boot?.enrolment == null) {
    return failed(name, 'not started, because an earlier check has failed', fetchAgain);
  }
  const recipeFile = pathBesideImage(image, '.recipe.yaml');
  const lockFile = pathBesideImage(image, '.lock.json');
  for (const file of [recipeFile, lockFile]) {
    const isThere = await access(file).then(
      () => true,
      () => false,
    );
    if (!isThere) return failed(name, `there is no ${file}`, "copy it from the build's output directory");
  }
  const signer = await takeSigner(options, options.boot);
  return runCheck(name, async () => {
    const outputDirectory = path.join(options.workDirectory, 'image');
    await mkdir(outputDirectory, { recursive: true });
    const report = await buildImage({
      recipeFile,
      lockFile,
      outputDirectory,
      signer,
      progress: options.progress,
      offline: false,
      formats: [],
      isQuick: true,
    });
    if (!('slot' in report)) return failed(name, `${recipeFile} is the recipe of a package`, fetchAgain);
    const rebuilt = path.join(outputDirectory, report.files.raw);
    const digest = await sha256OfFile(image.rawFile);
    if (report.sha256.raw === digest) {
      return passed(name, `recipe and lock file give the same ${image.sizeBytes} bytes: sha256 ${digest}`);
    }
    const difference = await describeDifference({ ...options, first: image.rawFile, second: rebuilt });
    return failed(name, `the rebuilt image differs: ${difference}`, await adviceFor(image, report.commit));
  });
}

/**
 * Returns the advice to show if the rebuilt image differs. The executable contains the id of the commit from
 * which it was built, so a different commit produces a different image.
 */
async function adviceFor(image: ImageFile, commit: string): Promise<string> {
  const made = await commitOfReport(path.join(image.directory, 'build.json'));
  if (made !== null && made !== commit) {
    return `the image was built with commit ${made} of Trivet, but this is ${commit}: check out ${made}`;
  }
  return 'check out the commit of Trivet that built the image; if the result still differs, the image was not built from these sources';
}

/**
 * Returns null when the report is missing or unreadable. The report is not signed, so it is used only for a
 * hint.
 */
async function commitOfReport(file: string): Promise<string | null> {
  try {
    return (JSON.parse(await readFile(file, 'utf8')) as Partial<BuildReport>).commit ?? null;
  } catch {
    return null;
  }
}

async function takeSigner({ image, tools, rootFile }: RebuildOptions, boot: BootPartition): Promise<Signer> {
  const { updateRoot, updateKey } = await readDescription(tools, rootFile);
  const signature = await readOptional(path.join(image.directory, signatureName));
  const { kind } = await inspectKeys(image, boot);
  return reuseSignatures({
    kind: kind ?? 'operator',
    publicKeyPem: await readPublicKey(path.join(image.directory, publicKeyFile)),
    updateKey: updateKey as string | undefined,
    enrolment: boot.enrolment!,
    programs: boot.programs.map(({ content }) => content),
    fileSignatures: [...(signature === null ? [] : [signature]), ...signaturesOfCopies(boot.copies)],
    updateRoot: updateRoot as SignedDocument | undefined,
  });
}

/** Returns none for a damaged file. The rebuilt boot partition then differs. */
function signaturesOfCopies(copies: Buffer | null): readonly Uint8Array[] {
  try {
    return decodeCopies(String(copies)).map(({ head }) => decodeHead(head).signature);
  } catch {
    return [];
  }
}
