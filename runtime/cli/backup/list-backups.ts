/** `trivet backups` lists, makes, checks and deletes the backups of the addon `backup`. */
import { type AdminClient, type AgentAddress, isAdminError } from '../../admin/client.ts';
import { faultsOf, megabytes } from '../../cluster/backup/manifest.ts';
import type { StoredBackup } from '../../cluster/backup/repository.ts';
import { alignColumns } from '../align-columns.ts';
import { print } from '../print.ts';
import type { Input } from '../words/command.ts';
import { CommandError, usageError } from '../words/command-error.ts';
import { noLimit, withAgent } from './connection.ts';
import { openCopies, readGivenFile, repositoryOf, withPassword } from './open-repository.ts';
import { manifestLines, releaseLines } from './report.ts';

const operations: Readonly<Record<string, (client: AdminClient, input: Input, id: string) => Promise<void>>> =
  {
    list: async (client, input) => {
      const from = repositoryOf(input);
      const backups = from
        ? await client.request(
            'restore.list',
            { repository: await withPassword(client, from, input) },
            noLimit,
          )
        : await client.request('backups.list', {}, noLimit);
      print(input, { backups }, backups.length === 0 ? ['There are no backups yet.'] : tableOf(backups));
    },
    show: async (client, input, id) => {
      const { backup, manifest } = await client.request('backups.show', { id }, noLimit);
      print(input, { backup, ...manifest }, [
        ...tableOf([backup]),
        '',
        ...releaseLines(manifest.releases),
        ...manifestLines(manifest),
      ]);
    },
    status: async (client, input) => {
      const answer = await client.request('backups.status', {}, noLimit);
      const rows = answer.claims.map(({ claim, saved, verified }) => [
        claim,
        ...(saved ? [saved.madeAt, saved.id, megabytes(saved.bytes)] : ['never', '-', '-']),
        verified ? `${verified.at} (the backup of ${verified.madeAt})` : 'not yet',
      ]);
      print(input, answer, [
        ...(rows.length > 0
          ? alignColumns([['CLAIM', 'SAVED', 'BACKUP', 'SIZE', 'VERIFIED'], ...rows])
          : ['There are no PVCs.']),
        ...answer.claims.flatMap(({ claim, leftOut }) => (leftOut ? `left out: ${claim}: ${leftOut}` : [])),
        ...answer.warnings.map((text) => `warning: ${text}`),
      ]);
    },
    password: async (client, input) => {
      const { password } = await withPassword(client, repositoryOf(input)!, input);
      print(input, { password }, [password]);
    },
    run: async (client, input) => {
      const { id, manifest } = await client.request('backups.run', {}, noLimit);
      const complete = faultsOf(manifest).length === 0;
      print(input, { id, complete, ...manifest }, [
        `backup:    ${id}`,
        'contains:  the datastore',
        ...releaseLines(manifest.releases),
        ...manifestLines(manifest),
      ]);
      if (!complete) throw new CommandError(`The backup ${id} was stored, but is incomplete.`);
    },
    check: async (client, input) => {
      await client.request('backups.check', {}, noLimit);
      print(input, { intact: true }, ['All data of the repository was read, and is intact.']);
    },
    'take-over': async (client, input) => {
      const { volumes } = await client.request('volumes.takeOver', {}, noLimit);
      const hasRepository = await client.request('backups.takeOver', {}, noLimit).then(
        () => true,
        (error: unknown) => {
          if (isAdminError(error) && error.reason === 'disabled') return false;
          throw error;
        },
      );
      print(input, { volumes, hasRepository }, [
        ...(hasRepository ? ['This site now writes to its backup repository.'] : []),
        volumes.length > 0
          ? `Pods can now use these volumes: ${volumes.join(', ')}`
          : 'No volume was waiting.',
      ]);
    },
    delete: async (client, input, id) => {
      await client.request('backups.delete', { id }, noLimit);
      print(input, { deleted: id }, [`The backup ${id} was deleted.`]);
    },
  };

export async function backupsCommand(agent: () => AgentAddress, input: Input): Promise<void> {
  const [name = 'list', id = ''] = input.args;
  if (!Object.hasOwn(operations, name))
    throw usageError(`backups has no operation "${name}": use ${Object.keys(operations).join(', ')}.`);
  if (name === 'delete' && id === '') throw usageError('Name the backup: trivet backups delete ID');
  if (name === 'password' && repositoryOf(input) === null) return printPassword(input, id);
  if (id !== '' && name !== 'delete' && name !== 'show') throw usageError(`"backups ${name}" takes no ID.`);
  await withAgent(agent(), (client) => operations[name]!(client, input, id));
}

/** Needs no machine, so that plain restic can read the backups of a site that is gone. */
function printPassword(input: Input, file: string): void {
  const copies = file === '' ? null : readGivenFile(file).match(/(?<="copy=)[^"]+/g);
  if (copies === null)
    throw usageError(
      'Add --from ADDRESS, or name a file with the output of: restic -r REPOSITORY/operators --insecure-no-password snapshots --json',
    );
  const password = openCopies(copies, input);
  print(input, { password }, [password]);
}

function tableOf(backups: readonly StoredBackup[]): readonly string[] {
  const rows = [
    ['ID', 'MADE', 'CLUSTER', 'VOLUMES', 'SIZE', 'STATE'],
    ...backups.map(({ id, madeAt, clusterId, volumes, bytes, isComplete, isDamaged }) => [
      id,
      madeAt,
      clusterId.slice(0, 8),
      String(volumes),
      megabytes(bytes),
      isComplete ? 'complete' : isDamaged ? 'damaged' : 'incomplete',
    ]),
  ];
  return alignColumns(rows);
}
