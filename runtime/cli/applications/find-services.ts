/**
 * Finds services by their names. A service is a container of a Compose project, or else a workload with its
 * main container.
 */
import type { ApiAccess } from '../../cluster/operator/api-request.ts';
import { isWatched } from '../../components/problems/application-problems.ts';
import { nearestWord } from '../../config/did-you-mean.ts';
import { objectName } from '../../kubernetes/api/compose-names.ts';
import { dockerRulesOf } from '../../kubernetes/api/docker-rules.ts';
import type { ApiObject } from '../../kubernetes/api/objects/object-bytes.ts';
import type { Pod } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { oneOffContainerOf } from '../../kubernetes/api/service-commands.ts';
import { controllerOf } from '../../kubernetes/client/machinery/ownership.ts';
import { pathOf, type Resource, resources } from '../../kubernetes/client/object-ref.ts';
import { templateOf } from '../../kubernetes/controllers/writers/claim-use.ts';
import { CommandError } from '../words/command-error.ts';
import { send } from './site-api.ts';

export interface Service {
  /** With its namespace, unless that is `default`. */
  readonly title: string;
  readonly name: string;
  readonly namespace: string;
  readonly container: string;
  readonly workload: ApiObject;
  /** The workload's path in the API. */
  readonly path: string;
  readonly template: Pod;
}

const workloadResources: Readonly<Record<string, Resource>> = {
  Deployment: resources.deployments,
  StatefulSet: resources.statefulSets,
  DaemonSet: resources.daemonSets,
  CronJob: resources.cronJobs,
  Job: resources.jobs,
};

export async function listOf<Type>(api: ApiAccess, of: Resource<Type>, namespace = '') {
  return (await send<{ items: Type[] }>(api, 'GET', pathOf(of, { namespace })))?.items ?? [];
}

/** Returns the named services, or all of them if there is no name. */
export async function findServices(api: ApiAccess, names: readonly string[]): Promise<readonly Service[]> {
  const all: Service[] = [];
  for (const [kind, resource] of Object.entries(workloadResources))
    for (const one of (await listOf(api, resource)) as ApiObject[]) all.push(...servicesOf({ ...one, kind }));
  all.sort((a, b) => (a.title < b.title ? -1 : 1));
  return names.length === 0 ? all : [...new Set(names.map((name) => chooseService(all, name)))];
}

export function servicesOf(workload: ApiObject): readonly Service[] {
  const { kind, metadata } = workload;
  const { namespace = '', name = '' } = metadata;
  const isRun =
    kind === 'Job' && (controllerOf(workload) !== null || oneOffContainerOf(workload) !== undefined);
  if (isRun || !isWatched(workload)) return [];
  const template = templateOf(workload) as Pod;
  const main =
    template.metadata?.annotations?.['kubectl.kubernetes.io/default-container'] ??
    template.spec?.containers[0]?.name;
  const ofCompose = Object.keys(dockerRulesOf(template)?.containers ?? {});
  const path = pathOf(workloadResources[kind]!, { namespace, name });
  return (ofCompose.length > 0 ? ofCompose : [name]).map((own) => ({
    title: namespace === 'default' ? own : `${namespace}/${own}`,
    name: own,
    namespace,
    container: ofCompose.length > 0 ? own : (main ?? ''),
    workload,
    path,
    template,
  }));
}

/** @param typed `[NAMESPACE/]NAME`, where the name may be written as in the Compose file */
export function chooseService(all: readonly Service[], typed: string): Service {
  const [name = '', namespace] = typed.split(/\/(.*)/s, 2).reverse();
  const named = (wanted: string) =>
    all.filter((one) => one.name === wanted && one.namespace === (namespace ?? one.namespace));
  const found = named(name).length > 0 ? named(name) : named(objectName(name));
  if (found.length === 1) return found[0]!;
  const choices = [...new Set(found.map((one) => `${one.namespace}/${one.name}`))];
  if (choices.length > 1)
    throw new CommandError(`Several namespaces have ${name}: use one of ${choices.join(', ')}.`);
  if (found.length > 1)
    throw new CommandError(
      `Workloads of several kinds have the name ${choices[0]}: rename one, or use kubectl.`,
    );
  const meant = nearestWord(
    name,
    all.map((one) => one.name),
  );
  throw new CommandError(
    `There is no service ${JSON.stringify(typed)}.${meant ? ` Did you mean ${meant}?` : ''} "trivet ps" lists them.`,
  );
}
