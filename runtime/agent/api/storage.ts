import { timeOf } from '../../base/clock.ts';
import { type AddressRange, readAddressRange } from '../../base/cluster-network.ts';
import type { ApiKeys } from '../../cluster/keys/api-keys.ts';
import type { ClusterRanges } from '../../cluster/network/ranges-record.ts';
import type { NodeServices } from '../../components/component.ts';
import { readGenerated, typesFile } from '../../kubernetes/api/schemas/generated-files.ts';
import { Registry } from '../../kubernetes/api/schemas/registry.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import { webhookCaller } from '../../kubernetes/apiserver/custom-resources/conversion/call-webhook.ts';
import { openCustomKinds } from '../../kubernetes/apiserver/custom-resources/custom-kinds.ts';
import { settleDefinitions } from '../../kubernetes/apiserver/custom-resources/settle-definitions.ts';
import {
  realDependencies,
  type WriteDependencies,
} from '../../kubernetes/apiserver/handlers/dependencies.ts';
import { openKinds } from '../../kubernetes/apiserver/handlers/kinds.ts';
import { convertStored } from '../../kubernetes/apiserver/kinds/convert.ts';
import { strategiesIn } from '../../kubernetes/apiserver/kinds/strategies.ts';
import { builtInGroupVersions } from '../../kubernetes/apiserver/resources/built-in.ts';
import { encryptingStore } from '../../kubernetes/apiserver/storage/encryption/encrypting-store.ts';
import { resolveServices } from './service-addresses.ts';

/** Objects below these prefixes are encrypted in the store. */
const encryptedPrefixes = ['/registry/secrets/'];

export type ApiStorage = ReturnType<typeof openApiStorage>;

export function openApiStorage(services: NodeServices, keys: () => ApiKeys) {
  const { members, ranges, log } = services;
  const encryption = { store: services.store, prefixes: encryptedPrefixes, keys: () => keys().secrets };
  const store = encryptingStore({
    ...encryption,
    onUnreadable: (sentence) => log.error(`${sentence} (to delete it: trivet kv del)`),
  });
  const { nowMilliseconds } = members;
  const dependencies: WriteDependencies = { ...realDependencies, now: () => timeOf(nowMilliseconds()) };
  const registry = new Registry(readGenerated(typesFile).toString('utf8'));
  const groupVersions = builtInGroupVersions();
  const strategyOf = strategiesIn(
    () => serviceRangeOf(ranges()),
    () => services.config().cluster.preferDualStack === true,
  );
  const builtIn = openKinds({ registry, store, groupVersions, strategyOf, convert: convertStored });
  const callWebhook = webhookCaller(resolveServices(builtIn));
  const kinds = openCustomKinds({ registry, store, builtIn, callWebhook });
  const settling = settleDefinitions({
    kinds,
    dependencies,
    onFault: (error) =>
      log.warn({ error: String(error) }, 'could not process custom resource definitions yet'),
  });
  const close = async (): Promise<void> => {
    await settling.close();
    kinds.close();
  };
  return { registry, store, kinds, dependencies, encryption, close };
}

/** Throws `ApiError` while the cluster has no addresses for Services. */
function serviceRangeOf({ services, problem }: ClusterRanges): AddressRange {
  const range = readAddressRange(services ?? '');
  if (range === null) throw new ApiError('ServiceUnavailable', problem);
  return range;
}
