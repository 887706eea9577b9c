/** `trivet inspect FILE`: shows the contents of a finished image, an update or a patch. */
import type { Input } from '../../runtime/cli/words/command.ts';
import { openCache } from '../base/cache/cache.ts';
import type { FileRecord } from '../builder/sbom/provenance.ts';
import { type Inspection, inspectFiles, inspectImage } from '../media/inspect/inspect.ts';
import { type InspectedUpdate, inspectUpdate } from '../media/inspect/inspect-update.ts';

export async function inspectCommand(input: Input): Promise<void> {
  const [file = ''] = input.args;
  const json = input.flag('json');
  const cache = openCache();
  const asJson = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`;
  if (input.flag('files')) {
    const records = await inspectFiles(file, cache);
    process.stdout.write(json ? asJson(records) : records.map(formatRecord).join(''));
    return;
  }
  const update = await inspectUpdate(file);
  if (update !== null) {
    process.stdout.write(json ? asJson(update) : formatUpdate(file, update));
    return;
  }
  const inspection = await inspectImage(file, cache);
  process.stdout.write(json ? asJson(inspection) : format(file, inspection));
}

function formatUpdate(file: string, update: InspectedUpdate): string {
  const { from, version, parts } = update;
  const signer =
    update.signedBy === null
      ? 'NOT signed with the development keys, nor with an image.pub beside the file'
      : `signed with ${update.signedBy}`;
  const encryption =
    update.encryptedFor === null ? 'NOT encrypted' : `encrypted for the keys ${update.encryptedFor}`;
  const width = Math.max(8, ...parts.map(({ name }) => name.length));
  const kind =
    from === null
      ? [`a full update to version ${version}, for machines with an older version`]
      : [
          `a patch from version ${from.version} to ${version}; machines with another version need the full update`,
          `  root hash of ${from.version}: ${from.rootHash}`,
        ];
  return [
    `${file} ${mebibytes(update.sizeBytes)}`,
    ...kind,
    `  root hash of ${version}: ${update.rootHash}`,
    `  for the image ${update.name}, ${update.architecture}, target ${update.target}`,
    `  ${signer}, ${encryption}`,
    `\n  ${'part'.padEnd(width)} ${'size'.padStart(12)} ${'in the file'.padStart(12)}`,
    ...parts.map(
      ({ name, sizeBytes, storedBytes }) =>
        `  ${name.padEnd(width)} ${mebibytes(sizeBytes)} ${mebibytes(storedBytes)}`,
    ),
    '',
  ].join('\n');
}

function mebibytes(bytes: number): string {
  return `${(bytes / (1024 * 1024)).toFixed(1).padStart(8)} MiB`;
}

function formatRecord(record: FileRecord): string {
  const { origin } = record;
  const from = origin.kind === 'debian' ? `${origin.package} ${origin.version}` : origin.kind;
  const what = record.type === 'link' ? `-> ${record.target}` : (record.sha256 ?? '').slice(0, 16);
  return `${record.mode.padEnd(5)} ${String(record.sizeBytes).padStart(10)}  ${record.path}  ${what}  (${from})\n`;
}

function formatKeys({ keys, signatures }: Inspection): string[] {
  const whose = {
    development: 'development keys: everybody has them, so the signatures prove nothing',
    operator: "the operator's",
  };
  return [
    `\nkeys: ${keys.kind === null ? 'not known' : whose[keys.kind]}`,
    ...(keys.secureBootFingerprint === null ? [] : [`  Secure Boot db  ${keys.secureBootFingerprint}`]),
    ...(keys.publicKeyFingerprint === null ? [] : [`  image.pub       ${keys.publicKeyFingerprint}`]),
    ...signatures.map(({ file, signer, isValid }) => {
      const state =
        signer === null ? 'not signed' : `${isValid ? 'signed' : 'NOT VALID, signed'} by ${signer}`;
      return `  ${file}: ${state}`;
    }),
  ];
}

function format(file: string, inspection: Inspection): string {
  const partitions = inspection.partitions.map(
    ({ name, guid, offsetBytes, sizeBytes }) =>
      `  ${name.padEnd(10)}${mebibytes(offsetBytes)} ${mebibytes(sizeBytes)}   ${guid}`,
  );
  const images = inspection.kernelImages.flatMap(({ name, sizeBytes, sections, commandLine }) => [
    `\n${name} ${mebibytes(sizeBytes)}`,
    `  ${sections.map((section) => `${section.name} ${section.sizeBytes}`).join(', ')}`,
    `  ${commandLine}`,
  ]);
  const packages = inspection.packages?.map(({ name, version }) => `  ${name} ${version}`);
  return [
    `${file} ${mebibytes(inspection.sizeBytes)}`,
    `  ${'partition'.padEnd(10)}${'from'.padStart(12)} ${'size'.padStart(12)}   GUID`,
    ...partitions,
    ...images,
    ...formatKeys(inspection),
    '\nfiles beside the image',
    ...inspection.filesBeside.map(({ name, sizeBytes }) => `  ${mebibytes(sizeBytes)}  ${name}`),
    '',
    ...(packages
      ? [
          `${packages.length} Debian packages, kernel ${inspection.kernelVersion}, Node ${inspection.nodeVersion}`,
          ...packages,
        ]
      : ['There is no lock file beside the image, so kernel images and packages are not shown.']),
    '',
  ].join('\n');
}
