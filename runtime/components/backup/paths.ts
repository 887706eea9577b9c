/** The directories of backups on a node. Pure. */
import path from 'node:path';
import type { Config } from '../../config/schema.ts';

export function backupPaths({ dataDirectory, admin }: Pick<Config, 'dataDirectory' | 'admin'>) {
  const own = path.join(dataDirectory, 'backup-work');
  return {
    /** In memory, because it has passwords. */
    run: path.join(path.dirname(admin.socket), 'restic'),
    /** Files that no later run of the agent needs. */
    scratch: path.join(own, 'scratch'),
    cache: path.join(own, 'cache'),
    /** The volumes of backup files, until they are restored. */
    uploads: path.join(own, 'upload'),
    pods: path.join(dataDirectory, 'pods'),
    /** The helper notes there which files a copy has read. */
    indexes: path.join(dataDirectory, 'pods', 'copy-indexes'),
  } as const;
}
