/** Service accounts. (pkg/registry/core/serviceaccount) Pure. */

import type { ServiceAccount } from '../../../api/schemas/generated/types/api-core-v1.ts';
import { kindStrategy } from '../kind.ts';

const enforcing = 'kubernetes.io/enforce-mountable-secrets';

export const serviceAccounts = kindStrategy<ServiceAccount>({
  prepareCreate: withNamesOnly,
  prepareUpdate: withNamesOnly,
  warn,
});

/**
 * Keeps only the name in each reference to a secret, because the secrets are always in the namespace of the
 * service account.
 */
function withNamesOnly(object: ServiceAccount): ServiceAccount {
  const { secrets } = object;
  return secrets === undefined
    ? object
    : { ...object, secrets: secrets.map(({ name }) => (name === undefined ? {} : { name })) };
}

function warn(next: ServiceAccount, old: ServiceAccount | null): readonly string[] {
  const enforces = (account: ServiceAccount | null) =>
    account?.metadata?.annotations?.[enforcing] !== undefined;
  const why = 'deprecated in v1.32+; prefer separate namespaces to isolate access to mounted secrets';
  return enforces(next) && !enforces(old) ? [`metadata.annotations[${enforcing}]: ${why}`] : [];
}
