/** A site's last complete backup, as its fleet knows it. An operator needs it to order a restore. */
import { hash } from 'node:crypto';
import * as z from 'zod';
import { openSealedText, sealText } from '../certificates/authority.ts';
import { sealForOperator } from './operator-copies.ts';
import { type Repository, repositorySchema } from './repository.ts';

export const backupAccessSchema = z.object({
  id: z.string(),
  /** The repository's password, encrypted for each operator. */
  copies: z.array(z.string()),
  /** The epoch of a folder in the fleet's bucket. Any other repository is encrypted with its password. */
  place: z.union([z.int(), z.base64()]),
});
export type BackupAccess = z.infer<typeof backupAccessSchema>;

/** @param epoch null unless the repository is in the fleet's bucket */
export function sealAccess(
  { id, repository, epoch }: { id: string; repository: Repository; epoch: number | null },
  operators: readonly string[],
): BackupAccess {
  const { password } = repository;
  return {
    id,
    copies: operators.map((key) => sealForOperator(password, key)),
    place: epoch ?? Buffer.from(sealText(JSON.stringify(repository), keyOf(password))).toString('base64'),
  };
}

/** Throws for a wrong password. */
export function openPlace(sealed: string, password: string): Repository {
  return repositorySchema.parse(JSON.parse(openSealedText(Buffer.from(sealed, 'base64'), keyOf(password))));
}

function keyOf(password: string): Buffer {
  return hash('sha256', `trivet place of a backup repository v1 ${password}`, 'buffer');
}
