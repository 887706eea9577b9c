/** Decides who can open a backup file, and who can also read its Secrets. */
import { randomBytes } from '../../base/host/random.ts';
import { dateNow } from '../../base/host/time.ts';
import type { BackupHeader } from '../../cluster/backup/backup-file.ts';
import type { FileRecipients } from '../../cluster/backup/methods.ts';
import { sealForOperator } from '../../cluster/backup/operator-copies.ts';
import { sealForBackup, siteKeyOf } from '../../cluster/keys/backup-keys.ts';
import { permanentOperators, type Team, unexpired } from '../../config/team.ts';
import type { MemberNode } from './member-node.ts';

/**
 * The roles that make backups also open them. A site that has only temporary operators must not depend on
 * them.
 */
export function recipientsOf(team: Team, { enrolmentKeys }: MemberNode): FileRecipients {
  const saving = unexpired(team, dateNow()).filter(({ role }) => role !== 'read');
  return {
    operators: saving.map(({ name, key }) => ({ name, key })),
    siteKey: permanentOperators(team).length === 0 && enrolmentKeys ? siteKeyOf(enrolmentKeys) : null,
  };
}

/** The node seals the keys itself, because the role `backup` must not learn them: they also sign tokens. */
export function sealForOperators(team: Team, { apiKeys }: MemberNode): BackupHeader['operatorKeys'] {
  const password = randomBytes(32).toString('base64');
  const copies = permanentOperators(team).map(({ key }) => sealForOperator(password, key));
  return apiKeys && copies.length > 0 ? { apiKeys: sealForBackup(apiKeys, password), copies } : undefined;
}
