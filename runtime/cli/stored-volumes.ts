/** The operations of `trivet volumes` for data without a claim: in the trash, or on a disk. */
import { askAgent } from '../admin/client.ts';
import { operatorDirectory } from '../cluster/operator/key-directories.ts';
import { readOperatorKey } from '../cluster/operator/operator-key.ts';
import { bytes } from '../components/dashboard/page/format.ts';
import type { Acceptance } from '../components/storage/accept.ts';
import type { StoredVolume } from '../components/volumes/disks/calls.ts';
import { openSealedKey } from '../machine/recovery/sealed-key.ts';
import { alignColumns } from './align-columns.ts';
import { agentOf, machineOf } from './commands/reach-node.ts';
import type { Input } from './words/command.ts';
import { CommandError, usageError } from './words/command-error.ts';

/** Pods must end, and a volume can have millions of files. */
const patience = { timeoutMilliseconds: 900_000 };

export const storedOperations = new Map<string, (input: Input) => Promise<Acceptance>>([
  [
    'bring-back',
    (input) => {
      const params = { id: idOf(input), claim: claimOf(input), confirm: confirmOf(input) };
      return askAgent(agentOf(input), 'volumes.bringBack', params, patience);
    },
  ],
  [
    'erase',
    (input) =>
      askAgent(agentOf(input), 'volumes.erase', { id: idOf(input), confirm: confirmOf(input) }, patience),
  ],
  [
    'erase-disk',
    (input) => askAgent(machineOf(input), 'disks.erase', { uuid: uuidOf(input), confirm: confirmOf(input) }),
  ],
  ['unlock-disk', unlockDisk],
]);

export function formatStored(stored: readonly StoredVolume[]): readonly string[] {
  if (stored.length === 0) return [];
  const rows = stored.map((one) => [
    one.id,
    one.claim || `(volume ${one.volume || 'unknown'})`,
    one.isReplicated ? 'replicated' : 'local',
    one.bytes === null ? '-' : bytes(one.bytes).replaceAll('\u00a0', ' '),
    one.disk === null ? one.node : `${one.node}, disk ${one.disk}`,
    stateOf(one),
  ]);
  return [
    '',
    ...alignColumns([['ID', 'FORMER CLAIM', 'KIND', 'SIZE', 'PLACE', 'STATE'], ...rows]),
    'To use one again: trivet volumes bring-back ID. To free its space: trivet volumes erase ID.',
  ];
}

function stateOf({ trash, isReplaced }: StoredVolume): string {
  if (trash === null) return isReplaced ? 'Found, an older copy' : 'Found';
  const hours = Math.floor(trash.minutesLeft / 60);
  const left = hours >= 48 ? `${Math.floor(hours / 24)} days` : `${hours} h`;
  return `${isReplaced ? 'Replaced' : 'Deleted'} ${trash.date.slice(0, 16).replace('T', ' ')} UTC, ${left} left`;
}

async function unlockDisk(input: Input): Promise<Acceptance> {
  const uuid = uuidOf(input);
  const { privateKey } = readOperatorKey(input.text('keys') ?? operatorDirectory());
  const disk = (await askAgent(machineOf(input), 'disks.unused')).disks.find((one) => one.uuid === uuid);
  if (!disk?.isLocked)
    throw new CommandError(
      'This machine has no locked disk with this UUID: "trivet status" on a machine names its own.',
    );
  const opened = disk.sealedKeys.map((text) => openSealedKey(text, privateKey));
  // The machine gets only the key of the disk that the operator has named.
  for (const one of opened)
    if (one.kind === 'opened' && one.origin.volume === uuid)
      return await askAgent(machineOf(input), 'disks.unlock', { uuid, recoveryKey: one.key });
  const others = opened.flatMap((one) => (one.kind === 'other' ? JSON.stringify(one.operator) : []));
  throw new CommandError(
    others.length > 0
      ? `The disk's recovery key is for the operator ${others.join(' or ')}: use --keys with that key.`
      : 'The disk has no recovery key. Only its former machine can open it, and adds one when it is updated.',
  );
}

function idOf({ args: [, id = ''] }: Input): string {
  if (/^[a-z0-9][a-z0-9.-]*$/.test(id)) return id;
  throw usageError('Give the ID that "trivet volumes" shows, or the name of a volume without a PVC.');
}

function uuidOf({ args: [, uuid = ''] }: Input): string {
  if (/^[0-9a-f-]{36}$/.test(uuid)) return uuid;
  throw usageError('Give the UUID of the disk, as "trivet status" shows it.');
}

function claimOf(input: Input) {
  const text = input.text('as');
  const [, namespace, name] =
    /^([a-z0-9][a-z0-9-]*)\/([a-z0-9](?:[a-z0-9.-]*[a-z0-9])?)$/.exec(text ?? '') ?? [];
  if (namespace && name) return { namespace, name };
  if (text === undefined) return null;
  throw usageError('--as must be NAMESPACE/PVC, such as shop/old-orders.');
}

function confirmOf(input: Input): string | null {
  return input.text('confirm') ?? null;
}
