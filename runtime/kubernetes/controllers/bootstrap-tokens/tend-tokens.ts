/** The controllers for bootstrap tokens: one deletes expired tokens, the other signs `cluster-info`. */
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runWriter } from '../../client/machinery/controller.ts';
import { keyOf, resources } from '../../client/object-ref.ts';
import { planSignatures, planTokenRemoval, tokenExpiresIn, tokenType } from './plan-tokens.ts';

const namespace = 'kube-system';
const clusterInfo = { namespace: 'kube-public', name: 'cluster-info' };

export function runBootstrapTokens(context: ControllerContext): void {
  const { clock, informers } = context;
  const secrets = informers.of(resources.secrets, { fieldSelector: `type=${tokenType}` });
  const configMaps = informers.of(resources.configMaps, {
    fieldSelector: `metadata.name=${clusterInfo.name}`,
  });
  const isToken = ({ metadata }: ApiObject): boolean => metadata.namespace === namespace;
  const cleaner = context.clientOf('token-cleaner');
  runWriter(context, cleaner, {
    name: 'token cleaner',
    sources: [{ informer: secrets, keysOf: (secret) => (isToken(secret) ? [keyOf(secret)] : []) }],
    observe: (key) => secrets.lister.byKey(key),
    plan: (secret) => planTokenRemoval(secret, clock.wallNow()),
    againAfter: (secret) => (secret === null ? null : tokenExpiresIn(secret, clock.wallNow()) || null),
  });
  const signer = context.clientOf('bootstrap-signer');
  const { name } = clusterInfo;
  runWriter(context, signer, {
    name: 'bootstrap signer',
    workers: 1,
    sources: [
      { informer: secrets, keysOf: (secret) => (isToken(secret) ? [name] : []) },
      {
        informer: configMaps,
        keysOf: ({ metadata }) => (metadata.namespace === clusterInfo.namespace ? [name] : []),
      },
    ],
    observe: () => {
      const found = configMaps.lister.get(clusterInfo.namespace, name);
      return planSignatures(found, secrets.lister.inNamespace(namespace), clock.wallNow());
    },
    plan: (writes) => writes,
  });
}
