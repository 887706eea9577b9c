/**
 * Creates the service account `default` in every namespace.
 * (pkg/controller/serviceaccount/serviceaccounts_controller.go)
 */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runWriter } from '../../client/machinery/controller.ts';
import { resources } from '../../client/object-ref.ts';
import type { Write } from '../../client/writes.ts';
import { isActive } from '../namespaces/namespace-keys.ts';

export interface ObservedAccounts {
  /** null if it was deleted */
  readonly namespace: ApiObject | null;
  readonly hasDefault: boolean;
}

const name = 'default';

export function planDefaultAccount({ namespace, hasDefault }: ObservedAccounts): readonly Write[] {
  if (namespace === null || !isActive(namespace) || hasDefault) return [];
  const metadata = { name, namespace: namespace.metadata.name as string };
  const object = { kind: 'ServiceAccount', apiVersion: 'v1', metadata };
  return [{ kind: 'create', of: resources.serviceAccounts, object }];
}

export function runDefaultAccounts(context: ControllerContext): void {
  const client = context.clientOf('service-account-controller');
  const namespaces = context.informers.of(resources.namespaces);
  const accounts = context.informers.of(resources.serviceAccounts);
  runWriter(context, client, {
    name: 'service accounts',
    sources: [
      namespaces,
      {
        informer: accounts,
        keysOf: ({ metadata }) => (metadata.name === name ? [metadata.namespace ?? ''] : []),
      },
    ],
    observe: (key): ObservedAccounts => ({
      namespace: namespaces.lister.byKey(key),
      hasDefault: accounts.lister.get(key, name) !== null,
    }),
    plan: planDefaultAccount,
  });
}
