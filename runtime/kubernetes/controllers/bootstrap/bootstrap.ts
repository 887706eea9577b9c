/**
 * Creates the objects that every cluster has: namespaces, default roles, priority classes, flow control
 * objects, the Services `kubernetes` and `kube-dns`, and the ConfigMap for extension API servers.
 * `keepDefaults` repairs all of them except roles and priority classes.
 * (pkg/controlplane: instance.go, controller/)
 */

import { backoff } from '../../../base/backoff.ts';
import { pause } from '../../../base/clock.ts';
import { addressIn, keyAnnotation, readAddressRange } from '../../../base/cluster-network.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { type DefaultsStore, eachOf, installDefaults } from '../../apiserver/access/install-defaults.ts';
import { systemPriorityClasses } from '../../apiserver/kinds/scheduling/system-priority-classes.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { patientClient } from '../../client/machinery/patient-client.ts';
import { type ResourceName, refIn, resources } from '../../client/object-ref.ts';
import { perform } from '../../client/writes.ts';
import { localClass } from '../volumes/local-class.ts';
import { dnsService } from './dns-service.ts';
import {
  type ExtensionAuthentication,
  extensionAuthenticationRef,
  planExtensionAuthentication,
} from './extension-authentication.ts';
import { flowControlDefaults, repairedDefault } from './flow-control.ts';
import { type KubernetesService, kubernetesServiceRef, planKubernetesService } from './kubernetes-service.ts';

export interface BootstrapOptions extends Pick<ControllerContext, 'clock' | 'log'> {
  /** The client's user must be allowed to do everything, because no roles exist yet. */
  readonly client: ApiClient;
  /** Returns null while the cluster's members are unknown. */
  readonly kubernetesService: () => KubernetesService | null;
  /** Returns null while this node does not know the CA certificates. */
  readonly extensionAuthentication: () => ExtensionAuthentication | null;
}

const maxPauseMilliseconds = 10_000;
/** The service's endpoints are updated this often, because members join and leave. */
const serviceMilliseconds = 10_000;
const namespacesMilliseconds = 60_000;

/**
 * Creates only the namespaces, because the controllers' lease is stored in one of them. Resolves when they
 * exist, or when `signal` aborts.
 */
export async function createNamespaces(
  options: Pick<BootstrapOptions, 'client' | 'clock' | 'log'>,
  signal: AbortSignal,
): Promise<void> {
  await untilDone(options, signal, () => installNamespaces(options.client));
}

/**
 * Whether an earlier leader has created the defaults. Checks only the object that is created last. False if
 * the datastore does not answer.
 */
export async function haveDefaults(client: ApiClient): Promise<boolean> {
  const last = flowControlDefaults[flowControlDefaults.length - 1];
  if (last === undefined) return false;
  return client.find(refIn(last.of, last.object.metadata)).then(
    (found) => found !== null,
    () => false,
  );
}

/**
 * Creates everything that the other controllers need. Resolves when all of it exists, or when `signal`
 * aborts.
 */
export async function createDefaults(options: BootstrapOptions, signal: AbortSignal): Promise<void> {
  const client = patientClient(options.client, options.clock, signal);
  await untilDone(options, signal, async () => {
    await installNamespaces(client);
    await installDefaults(defaultsStore(client));
    await eachOf(systemPriorityClasses, (object) =>
      createMissing(client, resources.priorityClasses, object as unknown as ApiObject),
    );
    await installLocalClass(client);
  });
}

/** Resolves when the flow control objects exist, or when `signal` aborts. Call it after `createDefaults`. */
export function createFlowControl(options: BootstrapOptions, signal: AbortSignal): Promise<void> {
  const client = patientClient(options.client, options.clock, signal);
  return untilDone(options, signal, () => installFlowControl(client));
}

/** Updates the Service of the API once, so that pods no longer reach a lost member through it. */
export function updateApiService(options: BootstrapOptions, signal: AbortSignal): Promise<void> {
  return untilDone(options, signal, () => installService(options));
}

/**
 * Repairs the default Services, the ConfigMap for extension API servers, the namespaces and the flow
 * control objects periodically, until `signal` aborts.
 */
export async function keepDefaults(options: BootstrapOptions, signal: AbortSignal): Promise<void> {
  const { clock, kubernetesService } = options;
  const client = patientClient(options.client, clock, signal);
  for (let waitedMilliseconds = 0; !signal.aborted; waitedMilliseconds += serviceMilliseconds) {
    await untilDone(options, signal, async () => {
      await installService(options);
      await installExtensionAuthentication(options);
      if (waitedMilliseconds % namespacesMilliseconds !== 0) return;
      // In the first round, `createDefaults` and `createFlowControl` do this.
      if (waitedMilliseconds > 0) {
        await installNamespaces(client);
        await installFlowControl(client);
      }
      // The Service `kube-dns` comes last, because its creation fails while another Service has its address.
      const dnsIp = kubernetesService()?.dnsIp;
      if (dnsIp !== undefined) await createMissing(client, resources.services, dnsService(dnsIp));
    });
    await pause(clock, serviceMilliseconds, signal);
  }
}

/**
 * Repeats `work` with growing pauses until it succeeds. `work` can fail because a new cluster has no leader
 * yet, or because another node creates the same object.
 */
async function untilDone(
  { clock, log }: Pick<BootstrapOptions, 'clock' | 'log'>,
  signal: AbortSignal,
  work: () => Promise<void>,
): Promise<void> {
  let quietUntil: number | undefined;
  for (let failures = 0; !signal.aborted; failures += 1) {
    const milliseconds = backoff(failures, { first: 100, max: maxPauseMilliseconds });
    try {
      await work();
      return;
    } catch (error) {
      const fields = { error: String(error), retryInMs: milliseconds };
      quietUntil ??= clock.now() + 30_000;
      const isLasting = clock.now() >= quietUntil;
      if (isLasting) quietUntil = clock.now() + 3_600_000;
      log[isLasting ? 'warn' : 'debug'](
        fields,
        'the default objects of the cluster could not be created yet',
      );
    }
    await pause(clock, milliseconds, signal);
  }
}

async function installNamespaces(client: ApiClient): Promise<void> {
  await eachOf(systemNamespaces, (object) => createMissing(client, resources.namespaces, object));
}

async function createMissing(client: ApiClient, of: ResourceName, object: ApiObject): Promise<void> {
  if ((await client.find(refIn(of, object.metadata))) !== null) return;
  await perform(client, { kind: 'create', of, object });
}

/** A stored class without `allowVolumeExpansion` gets it. An operator's own choice stays. */
async function installLocalClass(client: ApiClient): Promise<void> {
  const of = resources.storageClasses;
  const existing = await client.find(refIn(of, localClass.metadata));
  if (existing === null) await perform(client, { kind: 'create', of, object: localClass });
  else if (existing.provisioner === localClass.provisioner && existing.allowVolumeExpansion === undefined)
    await perform(client, { kind: 'update', of, object: { ...existing, allowVolumeExpansion: true } });
}

async function installFlowControl(client: ApiClient): Promise<void> {
  await eachOf(flowControlDefaults, async (wanted) => {
    const { of, object } = wanted;
    const existing = await client.find(refIn(of, object.metadata));
    const repaired = existing === null ? null : repairedDefault(wanted, existing);
    if (existing === null) await perform(client, { kind: 'create', of, object });
    if (repaired !== null) await perform(client, { kind: 'update', of, object: repaired });
  });
}

async function installService({ client, kubernetesService }: BootstrapOptions): Promise<void> {
  const observed = kubernetesService();
  if (observed === null) return;
  const inner = await Promise.all(
    (observed.withoutIpv4 ?? []).map((name) => podNetworkAddresses(client, name)),
  );
  const wanted = { ...observed, addresses: [...observed.addresses, ...inner.flat()] };
  const read = (of: ResourceName) => client.find({ ...of, ...kubernetesServiceRef });
  const [service, endpoints, slice] = await Promise.all([
    read(resources.services),
    read(resources.endpoints),
    read(resources.endpointSlices),
  ]);
  for (const write of planKubernetesService({ wanted, service, endpoints, slice }))
    await perform(client, write);
}

/** Empty for a node that runs no containers, because it has no tunnel. */
async function podNetworkAddresses(client: ApiClient, name: string): Promise<readonly string[]> {
  const node = await client.find({ ...resources.nodes, namespace: '', name });
  const range = readAddressRange(node?.spec?.podCIDR ?? '');
  const hasTunnel = Boolean(node?.metadata.annotations?.[keyAnnotation]);
  return range !== null && hasTunnel ? [addressIn(range.text, 1)] : [];
}

async function installExtensionAuthentication({
  client,
  extensionAuthentication,
}: BootstrapOptions): Promise<void> {
  const wanted = extensionAuthentication();
  if (wanted === null) return;
  const existing = await client.find({ ...resources.configMaps, ...extensionAuthenticationRef });
  for (const write of planExtensionAuthentication(wanted, existing)) await perform(client, write);
}

const rbacResources: Readonly<Record<string, ResourceName>> = {
  ClusterRole: resources.clusterRoles,
  ClusterRoleBinding: resources.clusterRoleBindings,
  Role: resources.roles,
  RoleBinding: resources.roleBindings,
};

function defaultsStore(client: ApiClient): DefaultsStore {
  const ofKind = (kind: string): ResourceName => rbacResources[kind] as ResourceName;
  return {
    get: (kind, namespace, name) => client.find({ ...ofKind(kind), namespace, name }),
    create: async (object) => void (await client.create(ofKind(object.kind), object)),
    update: async (object) => void (await client.update(ofKind(object.kind), object)),
    remove: (kind, namespace, name, uid) => client.remove({ ...ofKind(kind), namespace, name }, { uid }),
  };
}

/** In the order of creation. `kube-system` is first, because the controllers' lease is in it. */
const systemNamespaces: readonly ApiObject[] = [
  'kube-system',
  'default',
  'kube-public',
  'kube-node-lease',
].map((name) => ({ kind: 'Namespace', apiVersion: 'v1', metadata: { name } }));
