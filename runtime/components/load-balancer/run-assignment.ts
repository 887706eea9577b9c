/** Writes the addresses of Services into their status. Runs on one node. */

import { isIP } from 'node:net';
import { timeOf } from '../../base/clock.ts';
import { tunnelPort } from '../../base/cluster-network.ts';
import { canonicalForm, isInRange } from '../../base/ip-address.ts';
import type { Problem } from '../../base/problems/problem.ts';
import { problemOf } from '../../base/problems/problem.ts';
import { poolEntries, poolOf } from '../../config/addons/address-pool.ts';
import { addonSettings } from '../../config/addons/list.ts';
import type { LiveConfig } from '../../config/live-config.ts';
import type { ApiObject, Typed } from '../../kubernetes/api/objects/object-bytes.ts';
import type { Node, Service } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import type { EndpointSlice } from '../../kubernetes/api/schemas/generated/types/api-discovery-v1.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import type { ControllerContext } from '../../kubernetes/client/controller-context.ts';
import { runController } from '../../kubernetes/client/machinery/controller.ts';
import { eventRecorder } from '../../kubernetes/client/machinery/record-events.ts';
import { keyOf, resources } from '../../kubernetes/client/object-ref.ts';
import { openServiceIndex } from '../../kubernetes/network/service-index.ts';
import { AddressOwners } from '../../kubernetes/network/services/address-owners.ts';
import { hostClaimsOf } from '../../kubernetes/network/services/host-claims.ts';
import { addressesOfNodes } from '../../kubernetes/network/services/management-ports.ts';
import { isOfGateway, isServedByHost } from '../../kubernetes/network/services/service-elements.ts';
import type { NodeServices } from '../component.ts';
import { isMarked, isReady } from '../ingress-api/serving-nodes.ts';
import { machinePortsOf } from './machine-ports.ts';
import {
  type Assignment,
  addressesOf,
  chooseOwn,
  className,
  conditionOf,
  isExcluded,
  withStatus,
} from './own-services.ts';
import { type ObservedServices, planAddresses, rivalsOf } from './plan-addresses.ts';
import { explainDifference, isLocal } from './sharing.ts';

export interface AssignmentOptions
  extends Pick<NodeServices, 'config' | 'ranges' | 'reservedPorts'>,
    Pick<ObservedServices, 'check'> {
  readonly client: ApiClient;
}

export interface RunningAssignment {
  readonly wake: () => void;
  /** Reports the Services without an address. */
  readonly problems: () => readonly Problem[];
}

/** The types of MetalLB, PureLB and OpenELB. */
const rivalTypes = ['ipaddresspools.metallb.io', 'servicegroups.purelb.io', 'eips.network.kubesphere.io'];
const key = 'all';
const maxProblems = 20;

export function runAssignment(context: ControllerContext, options: AssignmentOptions): RunningAssignment {
  const { informers, clock, log } = context;
  const { client, config, ranges, reservedPorts, check } = options;
  const services = informers.of(resources.services);
  const nodes = informers.of(resources.nodes);
  const pods = informers.of(resources.pods, { keep: withHostPortsOnly });
  const types = informers.of(resources.customResourceDefinitions, { metadataOnly: true });
  const index = openServiceIndex(informers);
  const tell = eventRecorder({ client, component: 'trivet-load-balancer', clock, log });
  /** The objects that were written. A plan from one of them could give its new address away again. */
  const outdated = new WeakSet<Service>();
  let problems: readonly Problem[] = [];
  const observe = () => {
    const { withoutClass, ...settings } = addonSettings(config(), 'load-balancer');
    const all = services.lister.all();
    const hasRival = rivalTypes.some((name) => types.lister.byKey(name) !== null);
    const own = new Set(chooseOwn(all, withoutClass, hasRival));
    const others = all.filter((service) => !own.has(service));
    const users = usersOf(config(), nodes.lister.all(), others);
    const ofNodes = new Set(addressesOfNodes(nodes.lister.all()));
    const owners = new AddressOwners(
      () => false,
      () => ofNodes,
    );
    owners.update(all.filter(isPublished).map((service) => [keyOf(service), service]));
    owners.putHostPorts('pod', pods.lister.all());
    const plan = planAddresses({
      owners,
      services: [...own],
      pool: poolOf(poolEntries(settings)),
      check,
      userOf: (address) =>
        isInRange(address, ranges().pods ?? '') ? 'the range of pods' : users.get(address),
      nodeAddresses: (service) => nodeAddresses(service, nodes.lister.all(), index.slices(keyOf(service))),
      hostPorts: hostPortsOf(config()),
      addonPorts: new Map([...reservedPorts()].map(([port, name]) => [`${port}/TCP`, `the addon ${name}`])),
    });
    problems = [...plan]
      // The ingress reports these on their Gateways.
      .filter(([service, one]) => !isOfGateway(service) || one?.addresses.length)
      .flatMap<Problem>(([service, one]) =>
        one?.problem ? { ...withoutAddress(service, one.problem), rivals: rivalsOf(service, plan) } : [],
      )
      .concat(withoutClass === 'auto' ? others.flatMap(leftToRival) : [], [...own].flatMap(atOtherAddress));
    return { plan, dropped: others.filter(conditionOf) };
  };
  const write = async ([service, assignment]: readonly [
    Typed<Service>,
    Assignment | null,
  ]): Promise<void> => {
    const changed = withStatus(service, assignment, timeOf(clock.wallNow()));
    if (changed === null) return;
    try {
      const { metadata } = await client.update(resources.services, changed, 'status');
      if (metadata.resourceVersion !== service.metadata.resourceVersion) outdated.add(service);
    } catch (error) {
      // A policy that refuses one Service must not hold up the others.
      if (!(error instanceof ApiError) || !['Forbidden', 'Invalid', 'BadRequest'].includes(error.reason))
        throw error;
      problems = [...problems, withoutAddress(service, `its status cannot be written: ${error.message}`)];
      return;
    }
    if (assignment === null) return;
    const { addresses, reason, problem = explainDifference(service, addresses) } = assignment;
    const message = problem ?? `The Service is at ${addresses.join(', ')}.`;
    void tell(service, { type: problem ? 'Warning' : 'Normal', reason, message });
  };
  const isRelevant = (service: Service) => service.spec?.type === 'LoadBalancer' || conditionOf(service);
  const queue = runController(
    {
      name: 'load-balancer',
      sources: [
        { informer: services, keysOf: (service) => (isRelevant(service as Service) ? [key] : []) },
        ...[nodes, types].map((informer) => ({ informer, keysOf: () => [key] })),
      ],
      reads: [informers.of(resources.endpointSlices), pods],
      isCurrent: () => !services.lister.all().some((service) => outdated.has(service)),
      observe,
      plan: ({ plan, dropped }) => [
        ...dropped.map((service) => [service, null] as const),
        ...[...plan].filter(([, assignment]) => assignment !== null),
      ],
      act: write,
      againAfter: ({ plan }) => {
        if ([...plan.values()].includes(null)) return 250;
        return problems.length > 0 || [...plan.values()].some((one) => one?.problem) ? 5_000 : null;
      },
    },
    context,
  );
  const wake = (): void => queue.add(key);
  index.listen((changed) => isLocal(index.service(changed) ?? {}) && wake());
  return { wake, problems: () => problems.slice(0, maxProblems) };
}

function isPublished({ spec }: Service): boolean {
  return spec?.type === 'NodePort' || spec?.type === 'LoadBalancer' || Boolean(spec?.externalIPs?.length);
}

/** Few pods have host ports, and the others would only cost memory. */
function withHostPortsOnly(pod: ApiObject): ApiObject {
  if (hostClaimsOf(pod).length > 0) return pod;
  const { namespace, name, uid, resourceVersion } = pod.metadata;
  return {
    kind: pod.kind,
    apiVersion: pod.apiVersion,
    metadata: { namespace, name, uid, resourceVersion },
  } as ApiObject;
}

function withoutAddress(service: Typed<Service>, why: string): Problem {
  const subject = `Service ${keyOf(service)}`;
  return problemOf('ServiceWithoutAddress', subject, `${subject}: ${why}`);
}

function atOtherAddress(service: Typed<Service>): readonly Problem[] {
  const [subject, why] = [`Service ${keyOf(service)}`, explainDifference(service, addressesOf(service))];
  return why === null ? [] : [problemOf('ServiceAddressDiffers', subject, `${subject}: ${why}`)];
}

function leftToRival(service: Typed<Service>): readonly Problem[] {
  const { type, loadBalancerClass } = service.spec ?? {};
  if (type !== 'LoadBalancer' || loadBalancerClass || addressesOf(service).length > 0) return [];
  return [
    problemOf(
      'ServiceLeftToRival',
      `Service ${keyOf(service)}`,
      `Service ${keyOf(service)} is left to another load balancer: create it with the loadBalancerClass ${className}, or use --set withoutClass=serve.`,
    ),
  ];
}

function usersOf({ cluster }: LiveConfig, nodes: readonly Typed<Node>[], others: readonly Typed<Service>[]) {
  const users = new Map<string, string>();
  for (const service of others)
    for (const address of addressesOf(service))
      users.set(canonicalForm(address), `the Service ${keyOf(service)}`);
  for (const node of nodes)
    for (const { address } of node.status?.addresses ?? []) users.set(address, `the node ${keyOf(node)}`);
  if (cluster.address !== undefined) users.set(cluster.address, 'the Kubernetes API (cluster.address)');
  return users;
}

/** A Service at one of these ports would cut the machines off: 22 is SSH, 68 DHCP, and 5353 multicast DNS. */
function hostPortsOf(config: LiveConfig): ReadonlyMap<string, string> {
  const tcp = machinePortsOf(config).map((port) => `${port}/TCP`);
  const udp = [68, 5353, tunnelPort].map((port) => `${port}/UDP`);
  return new Map([...tcp, ...udp].map((port) => [port, 'the machines themselves']));
}

function nodeAddresses(service: Service, nodes: readonly Typed<Node>[], slices: readonly EndpointSlice[]) {
  const endpoints = slices.flatMap((slice) => slice.endpoints ?? []);
  const ready = nodes.filter((node) => isReady(node) && !isExcluded(node));
  const serving = ready.filter((node) => {
    if (isServedByHost(service)) return isMarked(node);
    return (
      !isLocal(service) ||
      endpoints.some((one) => one.nodeName === keyOf(node) && one.conditions?.ready !== false)
    );
  });
  const addressOf = ({ status }: Node, family: string) =>
    status?.addresses?.find(({ address }) => `IPv${isIP(address)}` === family)?.address ?? [];
  // A Service without pods gets addresses too, so that it does not stay pending.
  return (service.spec?.ipFamilies ?? ['IPv4']).flatMap((family) =>
    (serving.length > 0 ? serving : ready).flatMap((node) => addressOf(node, family)).sort(),
  );
}
