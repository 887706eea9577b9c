/** `trivet publish DIRECTORY IMAGE…`: publishes updates, and says what was published. */
import type { Input } from '../../runtime/cli/words/command.ts';
import { channelSchema, indexPath } from '../../runtime/machine/updates/source/channel-index.ts';
import { BuildError } from '../base/build-error.ts';
import { developmentSource } from '../builder/signing/development-keys.ts';
import { findProjectKeys } from '../builder/signing/find-keys.ts';
import type { SourceKeys } from '../builder/signing/source-keys.ts';
import { type Publication, publishUpdates } from '../fleet/source/publish.ts';
import { readKeysFor } from '../fleet/source/take-over.ts';

export async function publishCommand(input: Input): Promise<void> {
  const [directory = '', ...images] = input.args;
  const [withdraw, prune, hasKey] = [input.texts('withdraw'), input.flag('prune'), input.flag('hasKey')];
  const paused = input.flag('pause') || input.flag('resume') ? input.flag('pause') : null;
  const channel = readChannel(input.text('channel') ?? '');
  const indexOptions = { share: readShare(input.text('share')), paused, withdraw, prune };
  // Standard output is reserved for the result.
  const say = (text: string): void => void process.stderr.write(`${text}\n`);
  const keys = await chooseKeys(directory, input, say);
  const publication = await publishUpdates({ directory, images, channel, keys, indexOptions, hasKey, say });
  process.stdout.write(
    input.flag('json') ? formatJson(publication) : formatPublication(publication, withdraw),
  );
}

export function readChannel(text: string): string {
  const channel = channelSchema.safeParse(text);
  if (channel.success) return channel.data;
  throw new BuildError('usage', `--channel ${text}: the name ${channel.error.issues[0]?.message}.`);
}

function readShare(text: string | undefined): number | null {
  if (text === undefined) return null;
  const share = Number(text);
  if (/^[\d.]+$/.test(text) && share >= 0 && share <= 1) return share;
  throw new BuildError('usage', `--share ${text}: must be a number from 0 to 1, such as 0.1 for 10 %.`);
}

/** @param source the directory of the update source */
export async function chooseKeys(
  source: string,
  input: Input,
  say: (text: string) => void,
): Promise<SourceKeys> {
  if (input.flag('development')) return developmentSource();
  const keysDirectory =
    input.text('keys') ??
    (await findProjectKeys('--keys', ' For images with the development keys, add --development.'));
  return await readKeysFor({ source, keysDirectory, isAsked: input.flag('fromDevelopment'), say });
}

function formatPublication(
  { index, versions, deletedFiles }: Publication,
  withdraw: readonly string[],
): string {
  const rows = versions.map(({ name, version, architecture, target, file, share }) => [
    `${name} ${version}`,
    `${architecture} ${target}`,
    `${(file.sizeBytes / 1e6).toFixed(1)} MB`,
    share === 1 ? 'for all clusters' : `for ${Math.round(share * 1000) / 10} % of the clusters`,
    file.path,
  ]);
  const widths = [0, 1, 2, 3].map((column) => Math.max(0, ...rows.map((row) => row[column]?.length ?? 0)));
  const lines = rows.map((row) => row.map((text, column) => text.padEnd(widths[column] ?? 0)).join('  '));
  if (withdraw.length > 0) lines.push(`withdrawn: ${withdraw.join(', ')}`);
  if (deletedFiles.length > 0)
    lines.push(`deleted ${deletedFiles.length} files that no index names any more`);
  for (const { version, encryptedFor, keyFingerprint } of index.versions)
    if (keyFingerprint !== undefined && encryptedFor === undefined && !index.withdrawn.includes(version))
      lines.push(
        `${version} is not encrypted. When all machines have it, remove it: --withdraw ${version} --prune`,
      );
  if (index.paused) lines.push('paused: no cluster begins an update until --resume');
  return `${[...lines, `${indexPath(index.channel)} has the number ${index.number}`].join('\n')}\n`;
}

function formatJson({ index, versions, deletedFiles }: Publication): string {
  const { channel, number, paused, withdrawn } = index;
  const shown = { channel, index: indexPath(channel), number, paused, withdrawn, versions, deletedFiles };
  return `${JSON.stringify(shown, null, 2)}\n`;
}
