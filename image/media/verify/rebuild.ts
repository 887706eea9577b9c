/**
 * Builds an image again from the recipe and the lock file beside it. The private keys are not needed, because
 * the new image reuses the old image's signatures. These signatures have already been checked. If the result
 * has the same bytes, the image was made from exactly these sources.
 */

import { existsSync, readFileSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { orNull } from '../../../runtime/base/or-null.ts';
import { decodeCopies } from '../../../runtime/machine/updates/copies/copy-format.ts';
import { decodeHead } from '../../../runtime/machine/updates/format.ts';
import type { SignedDocument } from '../../../runtime/machine/updates/source/signed-document.ts';
import type { Progress } from '../../base/progress.ts';
import { buildImage } from '../../builder/build.ts';
import { signatureName } from '../../builder/disk/sums.ts';
import { sha256OfFile } from '../../builder/disk/write-disk.ts';
import { type Lock, readLock } from '../../builder/packages/lock.ts';
import type { BuildReport } from '../../builder/report.ts';
import { moduleDirectory, signaturesFile } from '../../builder/root/modules.ts';
import { publicKeyFile, readPublicKey } from '../../builder/signing/key-files.ts';
import { reuseSignatures } from '../../builder/signing/reuse-signatures.ts';
import type { Signer } from '../../builder/signing/signer.ts';
import { runTool } from '../../builder/tools/tools.ts';
import type { BootPartition } from '../inspect/boot-partition.ts';
import { type ImageFile, pathBesideImage, readOptional } from '../inspect/image-file.ts';
import { inspectKeys } from '../inspect/signatures.ts';
import { describeDifference } from './compare.ts';
import type { CheckedContent, ContentOptions } from './content-checks.ts';
import { readDescription } from './description-check.ts';
import { type CheckResult, failed, fetchAgain, passed, runCheck } from './result.ts';

export interface RebuildOptions extends ContentOptions, Pick<CheckedContent, 'boot' | 'rootFile'> {
  readonly progress: Progress;
  /** Whether all earlier checks have passed. */
  readonly isSound: boolean;
}

const name = 'rebuild';

export async function checkRebuild(options: RebuildOptions): Promise<CheckResult> {
  const { image } = options;
  if (!options.isSound || options.boot?.enrolment == null) {
    return failed(name, 'not started, because an earlier check has failed', fetchAgain);
  }
  const recipeFile = pathBesideImage(image, '.recipe.yaml');
  const lockFile = pathBesideImage(image, '.lock.json');
  for (const file of [recipeFile, lockFile])
    if (!existsSync(file))
      return failed(name, `there is no ${file}`, "copy it from the build's output directory");
  const { boot } = options;
  return runCheck(name, async () => {
    const signer = await takeSigner(options, boot, await readLock(lockFile));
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
    return failed(name, `the rebuilt image differs: ${difference}`, adviceFor(image, report.commit));
  });
}

/**
 * Returns the advice to show if the rebuilt image differs. The executable contains the id of the commit from
 * which it was built, so a different commit produces a different image.
 */
function adviceFor(image: ImageFile, commit: string): string {
  // The report is not signed, so it is used only for a hint.
  const report = path.join(image.directory, 'build.json');
  const made =
    orNull(() => (JSON.parse(readFileSync(report, 'utf8')) as Partial<BuildReport>).commit) ?? null;
  if (made !== null && made !== commit) {
    return `the image was built with commit ${made} of Trivet, but this is ${commit}: check out ${made}`;
  }
  return 'check out the commit of Trivet that built the image; if the result still differs, the image was not built from these sources';
}

async function takeSigner(options: RebuildOptions, boot: BootPartition, lock: Lock): Promise<Signer> {
  const { image, tools, rootFile } = options;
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
    moduleSignatures: lock.headers === undefined ? [] : await readModuleSignatures(options, lock.kernel),
    updateRoot: updateRoot as SignedDocument | undefined,
  });
}

async function readModuleSignatures({ tools, rootFile }: RebuildOptions, kernelVersion: string) {
  const file = path.join(moduleDirectory('/', kernelVersion), signaturesFile);
  const { stdout } = await runTool(tools, 'dump.erofs', ['--cat', `--path=${file}`, rootFile]);
  return (stdout.match(/\S+/g) ?? []).map((line) => Buffer.from(line, 'base64'));
}

/** Returns none for a damaged file. The rebuilt boot partition then differs. */
function signaturesOfCopies(copies: Buffer | null): readonly Uint8Array[] {
  return orNull(() => decodeCopies(String(copies)).map(({ head }) => decodeHead(head).signature)) ?? [];
}
