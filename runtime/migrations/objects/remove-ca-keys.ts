/**
 * Repairs Secrets into which version 0.3.0 has copied the key of a user's intermediate CA. That happened if
 * the CA's `tls.crt` also held its key.
 */
import { exposedAnnotation, hasKeyInChain, keyIdOf } from '../../components/certificates/exposed-key.ts';
import {
  filledSecret,
  onlyCertificates,
  pairIn,
  readSecret,
} from '../../components/certificates/tls-secret.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { splitBundle } from '../../peers/trust.ts';
import type { ObjectMigration } from '../migration.ts';

export const removeCaKeys: ObjectMigration = {
  name: 'remove-ca-keys',
  protocol: 2,
  run: async ({ client }) => {
    const fieldSelector = 'type=kubernetes.io/tls';
    const { items } = await client.list({ ...resources.secrets, namespace: '', fieldSelector });
    // The addon reports an immutable Secret, which must not hold up the other migrations.
    for (const secret of items.filter((one) => !one.immutable && hasKeyInChain(one)))
      await client.update(resources.secrets, withoutKey(secret));
  },
};

function withoutKey(secret: ApiObject): ApiObject {
  const { chain, key } = pairIn(secret);
  const annotations = {
    ...secret.metadata.annotations,
    [exposedAnnotation]: keyIdOf(splitBundle(chain)[1] ?? ''),
  };
  const marked = { ...secret, metadata: { ...secret.metadata, annotations } };
  return filledSecret(marked, { chain: onlyCertificates(chain), key }, readSecret(secret).issuer);
}
