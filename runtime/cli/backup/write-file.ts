/** `trivet backup FILE` writes the datastore and the volumes into one file. */
import { existsSync } from 'node:fs';
import { type AdminClient, type AgentAddress, isAdminError } from '../../admin/client.ts';
import { faultsOf, joinManifests, type Manifest, megabytes } from '../../cluster/backup/manifest.ts';
import type { BackupEvent } from '../../cluster/backup/methods.ts';
import type { RepositoryFiles } from '../../cluster/backup/repository.ts';
import { saveState } from '../../cluster/backup/transfer-state.ts';
import type { Input } from '../words/command.ts';
import { CommandError } from '../words/command-error.ts';
import { noLimit, withAgent } from './connection.ts';
import { chooseEncryption, recipientsOf } from './file-keys.ts';
import { percentOf, reportFile, showProgress } from './report.ts';

export async function backupCommand(agent: AgentAddress, input: Input): Promise<void> {
  const [file = ''] = input.args;
  const chosen = recipientsOf(input);
  let opensWith = '';
  const { header, manifest } = await withAgent(agent, (client) =>
    saveState(client, file, {}, (opened) => {
      const {
        header: { sizeBytes, quorum },
        claims,
      } = opened;
      const encryption = chooseEncryption(opened, chosen, input);
      opensWith = encryption.opensWith;
      return {
        ...encryption,
        overwrite: input.flag('force'),
        onProgress: percentOf(input, 'datastore', sizeBytes),
        addVolumes:
          claims === 0 || input.flag('withoutVolumes')
            ? undefined
            : async (files) => {
                const made = quorum
                  ? await receiveVolumes(client, files, input)
                  : noVolumes('that needs a quorum');
                const faults = faultsOf(made);
                // An existing file may be the only complete backup.
                const exists = existsSync(file);
                if (faults.length === 0 || !(exists || input.flag('strict'))) return made;
                throw new CommandError(
                  `${file} was not ${exists ? 'replaced' : 'written'}, because the new backup would be incomplete: ${faults.join('; ')}.`,
                );
              },
      };
    }),
  );
  reportFile(input, file, header, manifest, opensWith);
  const faults = manifest === null ? [] : faultsOf(manifest);
  if (faults.length > 0) throw new CommandError(`${file} is incomplete: ${faults.join('; ')}.`);
}

async function receiveVolumes(client: AdminClient, files: RepositoryFiles, input: Input): Promise<Manifest> {
  const failed = Promise.withResolvers<never>();
  let [claims, bytes] = ['', 0];
  const onEvent = ({ text, id = '', request }: BackupEvent): void => {
    if (text !== undefined) [claims, bytes] = [text, 0];
    if (request?.action === 'write') bytes += Buffer.byteLength(request.data, 'base64');
    showProgress(input, `${claims}: ${megabytes(bytes)}`);
    if (request !== undefined)
      files(request)
        .then((answer) => client.request('backup.answer', { id, answer }, noLimit))
        .catch(failed.reject);
  };
  try {
    return await Promise.race([
      client.request('backup.volumes', {}, { ...noLimit, onEvent }),
      failed.promise,
    ]);
  } catch (error) {
    if (!isAdminError(error) || error.code !== 'refused') throw error;
    return noVolumes(error.message);
  } finally {
    showProgress(input, '');
  }
}

function noVolumes(reason: string): Manifest {
  return joinManifests([{ problems: [`no volume was saved: ${reason}`] }]);
}
