/**
 * Empties the list of the routes that 0.5.0 serves without their protections (`obstacles/open-routes.ts`).
 * They are closed now, and must stay closed if a machine returns to 0.5.0.
 */
import { className, ingressResources } from '../../components/ingress-api/classes.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import type { ObjectMigration } from '../migration.ts';

export const listAnnotation = 'trivet/served-before';

export const closeRoutes: ObjectMigration = {
  name: 'close-routes',
  protocol: 2,
  run: async ({ client, log }) => {
    const ref = { ...ingressResources.ingressClasses, namespace: '', name: className };
    const exempt = exemptRoutesIn(await client.find(ref));
    if (exempt !== 'all' && exempt.length === 0) return;
    await client.patch(ref, { kind: 'merge', body: { metadata: { annotations: { [listAnnotation]: '' } } } });
    log.warn('the routes of Trivet 0.3.0 now have their protections: see "trivet status" for refused ones');
  },
};

/** Returns the fingerprints on the addon's IngressClass. The class of 0.3.0 has no list. */
export function exemptRoutesIn(own: ApiObject | null): 'all' | readonly string[] {
  const isOfAddon = own?.metadata.labels?.['app.kubernetes.io/managed-by'] === 'trivet';
  if (isOfAddon && own.metadata.annotations?.[listAnnotation] === undefined) return 'all';
  return (own?.metadata.annotations?.[listAnnotation] ?? '').match(/\w+/g) ?? [];
}
