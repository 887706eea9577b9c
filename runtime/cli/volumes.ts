/** `trivet volumes`. `stored-volumes.ts` has the operations for data without a claim. */

import { askAgent } from '../admin/client.ts';
import { bytes, copiesText } from '../components/dashboard/page/format.ts';
import type { Acceptance } from '../components/storage/accept.ts';
import type { StoredVolume } from '../components/volumes/disks/calls.ts';
import type { ListedVolume, VolumesAnswer } from '../components/volumes/list-volumes.ts';
import { alignColumns } from './align-columns.ts';
import { agentOf } from './commands/reach-node.ts';
import { print } from './print.ts';
import { formatStored, storedOperations } from './stored-volumes.ts';
import type { Input } from './words/command.ts';
import { CommandError, usageError } from './words/command-error.ts';

export async function volumesCommand(input: Input): Promise<void> {
  const [operation = 'list', claim] = input.args;
  const ofStored = storedOperations.get(operation);
  if (ofStored) return report(input, await ofStored(input));
  if (operation === 'accept') return accept(input, claim ?? '');
  if (operation !== 'list')
    throw usageError(
      `"trivet volumes" has no operation ${JSON.stringify(operation)}: see "trivet volumes --help".`,
    );
  if (claim !== undefined) throw usageError('A PVC is only for the operations that change a volume.');
  const listed = await askAgent(agentOf(input), 'volumes.list');
  const { stored, warnings } = await askAgent(agentOf(input), 'volumes.stored');
  const answer = { ...listed, stored, warnings: [...listed.warnings, ...warnings] };
  print(input, answer, formatVolumes(answer, stored));
}

async function accept(input: Input, key: string): Promise<void> {
  const [, namespace, claim] = /^([a-z0-9-]+)\/([a-z0-9.-]+)$/.exec(key) ?? [];
  if (!namespace || !claim) throw usageError('Name the PVC as NAMESPACE/PVC, as "trivet volumes" shows it.');
  const node = input.text('node');
  if (!node)
    throw usageError('Name the copy with --node NAME. "trivet volumes" shows the nodes that have one.');
  const params = { namespace, claim, node, confirm: input.text('confirm') ?? null };
  report(input, await askAgent(agentOf(input.without('node')), 'volumes.accept', params));
}

function report(input: Input, answer: Acceptance): void {
  print(input, answer, answer.sentences);
  if (!answer.isDone)
    throw new CommandError(`Nothing was done. To go on, repeat the command with --confirm ${answer.cluster}`);
}

export function formatVolumes(
  { volumes, warnings }: VolumesAnswer,
  stored: readonly StoredVolume[] = [],
): readonly string[] {
  const rows = [['CLAIM', 'CLASS', 'SIZE', 'USED', 'STATE', 'COPIES'], ...volumes.map(rowOf)];
  const notes = [
    ...volumes.filter(({ advice }) => advice !== '').map(adviceOf),
    ...warnings.map((text) => `warning: ${text}`),
  ];
  return [
    ...(volumes.length === 0 ? ['There are no volumes.'] : alignColumns(rows)),
    ...formatStored(stored),
    ...(notes.length === 0 ? [] : ['', ...notes]),
  ];
}

function rowOf(volume: ListedVolume): readonly string[] {
  const { storageClass, sizeBytes, usedBytes, diskFreeBytes, state, copies, driver } = volume;
  const place = [copiesText(copies), driver && `by ${driver}`].filter(Boolean).join(' ');
  const share = `${Math.round((100 * (usedBytes ?? 0)) / sizeBytes)}%`;
  const room = diskFreeBytes === undefined ? share : `${bytes(diskFreeBytes)} left`;
  const used = usedBytes === null ? '' : `${bytes(usedBytes)} (${room})`;
  const cells = [nameOf(volume), storageClass, bytes(sizeBytes), used, state.text, place];
  return cells.map((cell) => cell.replaceAll('\u00a0', ' ') || '-');
}

function adviceOf(volume: ListedVolume): string {
  const { namespace, name, advice } = volume;
  return advice.includes(namespace === '' ? name : nameOf(volume)) ? advice : `${nameOf(volume)}: ${advice}`;
}

function nameOf({ namespace, name }: ListedVolume): string {
  return namespace === '' ? `(volume ${name})` : `${namespace}/${name}`;
}
