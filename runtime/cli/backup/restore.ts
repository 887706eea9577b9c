/** `trivet restore` brings back a whole site, a namespace or one claim, from a file or from a repository. */
import type { AgentAddress } from '../../admin/client.ts';
import { openBackup } from '../../cluster/backup/backup-file.ts';
import type { Input } from '../words/command.ts';
import { usageError } from '../words/command-error.ts';
import { withAgent } from './connection.ts';
import { identitiesOf } from './file-keys.ts';
import { repositoryOf } from './open-repository.ts';
import { reportFile } from './report.ts';
import { claimOf, restoreClaim } from './restore-claim.ts';
import { namespaceOf, restoreNamespace } from './restore-namespace.ts';
import { restoreSiteFromFile, restoreSiteFromRepository } from './restore-site.ts';

export async function restoreCommand(agent: () => AgentAddress, input: Input): Promise<void> {
  const [path] = input.args;
  if ((path ?? input.text('from') ?? input.text('claim') ?? input.text('namespace')) === undefined)
    throw usageError(
      'Name what to restore: a FILE, --from ADDRESS, --namespace NAME, or --claim NAMESPACE/NAME.',
    );
  const from = repositoryOf(input);
  const claim = claimOf(input);
  const namespace = namespaceOf(input);
  const file = path === undefined ? null : await openBackup(path, identitiesOf(input, agent));
  try {
    if (file && input.flag('check'))
      return reportFile(input, path!, file.header, file.archive?.manifest ?? null);
    await withAgent(agent(), (client) => {
      if (claim !== null) return restoreClaim(client, claim, { file, from }, input);
      if (namespace !== null) return restoreNamespace(client, namespace, { file, from }, input);
      return file
        ? restoreSiteFromFile(client, file, input)
        : restoreSiteFromRepository(client, from!, input);
    });
  } finally {
    await file?.close();
  }
}
