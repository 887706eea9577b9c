/** Reads the application's state in the supervisor, and opens ports for its Ingresses and load balancers. */
import path from 'node:path';
import { within } from '../../../../runtime/base/within.ts';
import { ingressResources } from '../../../../runtime/components/ingress-api/classes.ts';
import { gatewayResources } from '../../../../runtime/components/ingress-api/gateway-api.ts';
import {
  imageInventory,
  isAllApplied,
  namespace,
  problemsIn,
} from '../../../../runtime/components/manifests/apply/inventory.ts';
import {
  manifestsFile,
  objectsIn,
  readListText,
  recipeOrigin,
} from '../../../../runtime/components/manifests/read/manifest-list.ts';
import { trialRef, verdictsIn } from '../../../../runtime/components/manifests/state/verdicts.ts';
import type { ApiObject } from '../../../../runtime/kubernetes/api/objects/object-bytes.ts';
import type { Resource } from '../../../../runtime/kubernetes/client/object-ref.ts';
import { resources } from '../../../../runtime/kubernetes/client/object-ref.ts';
import { type ClusterApi, openClusterApi } from '../cluster-api.ts';
import { type ClusterPlan, pathsOf } from '../cluster-plan.ts';
import { anyPort } from '../forwarded-ports.ts';
import { listAll } from '../list-objects.ts';
import type { ControlledCluster } from '../local-cluster.ts';
import type { PublishedPort } from '../published-ports.ts';
import { describeAddress, findEntrances, findPort } from './addresses.ts';
import { type ApplicationState, describeWorkloads } from './application-state.ts';

const answerMilliseconds = 10_000;
/** Further ports need `--publish`. */
const maxAutomaticPorts = 100;

/**
 * Returns a function that looks once. Its calls must not overlap.
 * @param published the ports of `--publish`. The list can grow.
 */
export function observeApplication(
  plan: ClusterPlan,
  cluster: ControlledCluster,
  published: readonly PublishedPort[],
): () => Promise<ApplicationState> {
  const { floating } = cluster;
  const automatic: PublishedPort[] = floating
    ? [
        { ...anyPort(80), port: floating.httpPort, target: floating.address },
        { ...anyPort(443), port: floating.httpsPort, target: floating.address },
      ]
    : [];
  let api = openClusterApi(plan, cluster);
  return async () => {
    const found = await within(answerMilliseconds, readObjects(plan, api)).catch((error: unknown) => {
      // The operator's certificate may have expired.
      api = openClusterApi(plan, cluster);
      throw error;
    });
    if (found === null) throw new Error('the Kubernetes API does not answer');
    const { ofRelease, ...objects } = found;
    const entrances = findEntrances(objects);
    for (const { destination, isAutomatic } of entrances) {
      const isOpen =
        destination === null || findPort([...published, ...automatic], destination) !== undefined;
      if (isAutomatic && !isOpen && automatic.length < maxAutomaticPorts)
        automatic.push(await cluster.forward({ ...anyPort(destination.nodePort), ...destination }));
    }
    const addresses = entrances.map((one) => describeAddress(one, [...published, ...automatic]));
    return { ...ofRelease, workloads: describeWorkloads(objects), addresses };
  };
}

async function readObjects(plan: ClusterPlan, { read }: ClusterApi) {
  const list = <Type>(of: Resource<Type>, within = '') => listAll(read, { ...of, namespace: within });
  // The workloads are read afterwards, so that they are at least as new as the inventory.
  const maps = await list(resources.configMaps, namespace);
  const objects = await allFields({
    deployments: list(resources.deployments),
    statefulSets: list(resources.statefulSets),
    daemonSets: list(resources.daemonSets),
    cronJobs: list(resources.cronJobs),
    jobs: list(resources.jobs),
    pods: list(resources.pods),
    services: list(resources.services),
    ingresses: list(ingressResources.ingresses),
    // Most clusters lack the definitions of these kinds.
    gateways: list(gatewayResources.gateways).catch(() => []),
    httpRoutes: list(gatewayResources.httpRoutes).catch(() => []),
  });
  return { ofRelease: readRelease(plan, maps), ...objects };
}

/** Like `Promise.all`, for the fields of an object. */
async function allFields<Fields extends Record<string, Promise<unknown>>>(fields: Fields) {
  const entries = await Promise.all(Object.entries(fields).map(async ([name, one]) => [name, await one]));
  return Object.fromEntries(entries) as { [Name in keyof Fields]: Awaited<Fields[Name]> };
}

function readRelease(
  { directory }: ClusterPlan,
  maps: readonly ApiObject[],
): Pick<ApplicationState, 'release' | 'isApplied' | 'unapplied'> {
  const file = path.join(pathsOf(directory).system, manifestsFile);
  if (objectsIn(readListText(file)).length === 0) return { release: null, isApplied: true, unapplied: [] };
  const named = (name: string) => maps.find(({ metadata }) => metadata.name === name) ?? null;
  const [inventory, origin] = [named(imageInventory), recipeOrigin(file)];
  const release =
    verdictsIn(named(trialRef(imageInventory).name)).find((one) => one.origin === origin) ?? null;
  return { release, isApplied: isAllApplied(inventory), unapplied: problemsIn(inventory) };
}
