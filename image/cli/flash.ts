/**
 * `trivet flash IMAGE [DEVICE]`: chooses the disk, collects the settings of the machine, checks the image,
 * asks for confirmation, and writes the image with progress.
 */
import type { Input } from '../../runtime/cli/words/command.ts';
import { isInstaller } from '../../runtime/machine/installer/medium.ts';
import { BuildError } from '../base/build-error.ts';
import { openCache } from '../base/cache/cache.ts';
import { minDataBytes } from '../builder/disk/data-partition.ts';
import type { BootFiles } from '../media/flash/boot-files.ts';
import { type CheckedImage, checkImage } from '../media/flash/check-image.ts';
import { chooseDestination, type Destination } from '../media/flash/choose-destination.ts';
import { readMachineFacts } from '../media/flash/disk-facts.ts';
import { candidates, type Disk, findDisks } from '../media/flash/disks.ts';
import { type FlashResult, flashImage } from '../media/flash/flash.ts';
import { type ImageSource, openImage } from '../media/flash/image-source.ts';
import { openTarget, type Target } from '../media/flash/target.ts';
import { chooseDiskBytes, diskWarnings } from './disk-size.ts';
import { FlashProgress, sizeText } from './flash-progress.ts';
import { collectBootFiles } from './given-settings.ts';
import { askOnTerminal, requireTerminal } from './terminal.ts';

export async function flashCommand(input: Input): Promise<void> {
  const stop = new AbortController();
  const onSignal = (): void => stop.abort();
  process.once('SIGINT', onSignal).once('SIGTERM', onSignal);
  try {
    await flash(input, stop.signal);
  } catch (error) {
    if (error instanceof BuildError || !stop.signal.aborted) throw error;
    throw new BuildError('interrupted', 'Stopped. Nothing was written.', { cause: error });
  } finally {
    process.removeListener('SIGINT', onSignal).removeListener('SIGTERM', onSignal);
  }
}

async function flash(input: Input, signal: AbortSignal): Promise<void> {
  const source = await openImage(input.args[0] ?? '');
  const device = input.args[1] ?? (await chooseDisk(input, signal));
  if (device === null) return;
  const place = await chooseDestination({
    force: input.flag('force'),
    create: input.flag('create'),
    device,
    imageFile: source.file,
  });
  // An installer needs no questions about the machine, and no room for data.
  const isSystem = source.file === null || !isInstaller(source.file);
  const boot = await collectBootFiles(input, !isSystem, source.file, signal);
  for (const warning of boot.warnings) process.stderr.write(`warning: ${warning}\n`);
  if (!input.flag('yes')) requireTerminal('give --yes');
  const config = boot.files.length === 0 ? null : { files: boot.files, cache: openCache() };
  const startedAt = performance.now();
  const progress = new FlashProgress(process.stderr);
  const checked = await check(source, signal, progress);
  progress.end();
  if (!input.flag('yes')) await confirm(source, place, checked, signal);
  const result = await flashImage({
    source,
    config,
    signal,
    map: checked?.map ?? null,
    targetPath: place.path,
    roomBytes: isSystem ? minDataBytes : 0,
    openTarget: (imageBytes) =>
      openDisk(place, input.text('size'), imageBytes, isSystem && !input.flag('witness')),
    onProgress: (phase, done, total) => progress.show(phase, done, total),
  }).finally(() => progress.end());
  const seconds = (performance.now() - startedAt) / 1000;
  report(input, place, checked, boot, result, seconds);
}

async function openDisk(
  place: Destination,
  size: string | undefined,
  imageBytes: number,
  runsContainers: boolean,
): Promise<Target> {
  const createBytes = place.isNew ? chooseDiskBytes('--size', size, imageBytes) : null;
  const target = await openTarget({ ...place, createBytes });
  if (!runsContainers) return target;
  for (const warning of diskWarnings({ diskBytes: target.sizeBytes, imageBytes }))
    process.stderr.write(`warning: ${warning}\n`);
  return target;
}

/** Returns null for an image from a pipe, because such an image can be checked only while it is written. */
async function check(
  source: ImageSource,
  signal: AbortSignal,
  progress: FlashProgress,
): Promise<CheckedImage | null> {
  if (source.file === null) return null;
  return checkImage(source, source.file, signal, (done, total) => progress.show('checking', done, total));
}

/**
 * Lists the removable disks that are not in use, and asks for one. With `--json`, only lists them and returns
 * null.
 */
async function chooseDisk(input: Input, signal: AbortSignal): Promise<string | null> {
  const disks = candidates(findDisks(await readMachineFacts()));
  if (input.flag('json')) {
    process.stdout.write(`${JSON.stringify(disks, null, 2)}\n`);
    return null;
  }
  if (disks.length === 0)
    throw new BuildError(
      'device',
      'There is no unused removable disk or card. Plug one in and unmount it, or name a DEVICE (see: trivet flash --help).',
    );
  process.stderr.write(disks.map((disk, index) => `  ${index + 1}  ${describeDisk(disk)}\n`).join(''));
  const answer = await askOnTerminal(
    `Which disk (1${disks.length > 1 ? ` to ${disks.length}` : ''})? `,
    signal,
    'name DEVICE',
  );
  const chosen = /^\d+$/.test(answer) ? disks[Number(answer) - 1] : disks.find(({ path }) => path === answer);
  if (chosen === undefined) throw new BuildError('interrupted', 'No disk was chosen. Nothing was written.');
  return chosen.path;
}

function describeDisk({ path, bus, model, sizeBytes }: Disk): string {
  return `${path.padEnd(14)} ${sizeText(sizeBytes).padStart(10)}  ${bus.padEnd(6)} ${model}`.trimEnd();
}

async function confirm(
  source: ImageSource,
  place: Destination,
  checked: CheckedImage | null,
  signal: AbortSignal,
): Promise<void> {
  const image = checked === null ? source.name : `${source.name} (${sizeText(checked.imageBytes)})`;
  const loss = place.isNew ? '' : ' All data on it will be lost.';
  const question = `Write ${image} to ${place.description}?${loss} Type yes: `;
  const answer = await askOnTerminal(question, signal, 'give --yes');
  if (answer !== 'yes') throw new BuildError('interrupted', 'The answer was not yes. Nothing was written.');
}

function report(
  input: Input,
  place: Destination,
  checked: CheckedImage | null,
  { files }: BootFiles,
  result: FlashResult,
  seconds: number,
): void {
  const checkedBy = checked?.checkedBy ?? [];
  if (input.flag('json')) {
    const device = place.path;
    const bootFiles = files.map(({ name }) => name);
    const facts = { device, ...result, checkedBy, config: input.text('config') ?? null, bootFiles, seconds };
    process.stdout.write(`${JSON.stringify(facts, null, 2)}\n`);
    return;
  }
  const how = result.isReadFromMedium
    ? 'read back from it'
    : "read back (from this machine's cache, because the file system does not support direct reads)";
  process.stdout.write(
    [
      `${place.path}: ${sizeText(result.writtenBytes)} written, ${sizeText(result.comparedBytes)} ${how} and found equal, in ${seconds.toFixed(1)} s`,
      ...(checkedBy.length > 0 ? [`The image matches its ${checkedBy.join(' and its ')}.`] : []),
      ...files.map(({ name, source }) => `${source} was written to the boot partition, as ${name}.`),
      '',
    ].join('\n'),
  );
}
