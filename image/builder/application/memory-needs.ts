/** Adds up the memory that each machine of a recipe needs, also during an update or after a loss. Pure. */

import { formOf } from '../../../runtime/components/manifests/objects/forms.ts';
import { objectsIn } from '../../../runtime/components/manifests/read/manifest-list.ts';
import { addonNeeds, isAddonEnabled } from '../../../runtime/components/needs.ts';
import type { ApiObject } from '../../../runtime/kubernetes/api/objects/object-bytes.ts';
import {
  isSet,
  listAt,
  numberAt,
  objectAt,
  stringAt,
} from '../../../runtime/kubernetes/api/objects/read-path.ts';
import { nanosOf } from '../../../runtime/kubernetes/api/quantities.ts';
import type {
  Container,
  PodSpec,
} from '../../../runtime/kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { podRequests } from '../../../runtime/kubernetes/scheduler/cluster/amounts.ts';
import { ovfMemoryMebibytes } from '../../base/formats/ovf/ovf.ts';
import { podMebibytes, systemNeeds, witnessMebibytes } from '../recipe/memory-table.ts';
import type { Recipe } from '../recipe/schema.ts';

export interface MemoryNeeds {
  /** The sum of the parts. */
  readonly mebibytes: number;
  readonly parts: Readonly<Record<string, number>>;
  /** The number of machines that share the pods while one is away. */
  readonly machines: number;
  /** The need of a machine that runs all pods, as at a site with a witness. */
  readonly aloneMebibytes: number;
  /** The workloads that request no memory, so that the sums lack their programs. */
  readonly withoutRequests: readonly string[];
}

interface Workload {
  readonly title: string;
  readonly spread: 'everywhere' | 'shared' | 'briefly';
  readonly pods: number;
  readonly requestMebibytes: number;
}

const mebibyte = 2 ** 20;
const spreads = new Map<string, Workload['spread']>([
  ['apps/v1 DaemonSet', 'everywhere'],
  ['apps/v1 Deployment', 'shared'],
  ['apps/v1 StatefulSet', 'shared'],
  ['apps/v1 ReplicaSet', 'shared'],
  ['v1 ReplicationController', 'shared'],
  ['v1 Pod', 'shared'],
  ['batch/v1 Job', 'briefly'],
  ['batch/v1 CronJob', 'briefly'],
]);

/** @param recipe a result of `resolveApplication`, which has all objects in one list */
export function memoryNeedsOf(recipe: Recipe): MemoryNeeds {
  const workloads = recipe.manifests
    .flatMap((one) => (typeof one === 'string' ? [] : objectsIn(one.content)))
    .flatMap((object) => workloadOf(formOf(object, 'upgrade') ?? object) ?? [])
    .filter(({ pods }) => pods > 0 && recipe.node?.containers !== 'off');
  const machines = Math.max(1, (recipe.cluster?.expect ?? 1) - 1);
  const parts = partsOf(recipe, workloads, machines);
  return {
    mebibytes: sum(Object.values(parts)),
    parts,
    machines,
    aloneMebibytes: sum(Object.values(partsOf(recipe, workloads, 1))),
    withoutRequests: workloads.filter((one) => one.requestMebibytes === 0).map(({ title }) => title),
  };
}

export function describeMemory(needs: MemoryNeeds): readonly string[] {
  const { mebibytes, aloneMebibytes, withoutRequests } = needs;
  const parts = Object.entries(needs.parts).map((part) => part.join(' '));
  const lines = [`Each machine needs ${mebibytes} MiB of memory: ${parts.join(', ')}`];
  if (aloneMebibytes > mebibytes)
    lines.push(`A machine that must run all pods, as at a site with a witness, needs ${aloneMebibytes} MiB.`);
  if (withoutRequests.length > 0)
    lines.push(`Add what these use, because they request no memory: ${withoutRequests.join(', ')}`);
  return lines;
}

export function warnAboutMemory({ sizes, formats, node }: Recipe, { mebibytes }: MemoryNeeds): string[] {
  const ofAppliance = formats.includes('ova') ? ovfMemoryMebibytes : Number.POSITIVE_INFINITY;
  const present = sizes.memory === undefined ? ofAppliance : sizes.memory / mebibyte;
  if (mebibytes <= present) return [];
  const source = sizes.memory === undefined ? 'the format ova' : 'sizes.memory';
  const less = node?.witness ? '' : ', lower the requests or replicas, or leave an addon out';
  return [
    `each machine needs ${mebibytes} MiB of memory, but ${source} has ${present} MiB: give the machines more and set sizes.memory${less} (docs/requirements.md)`,
  ];
}

function partsOf({ node, addons }: Recipe, workloads: readonly Workload[], machines: number) {
  if (node?.witness) return { witness: witnessMebibytes };
  const enabled = addonNeeds.filter(({ addon }) => isAddonEnabled(addons, addon));
  const needs = [
    ...Object.entries(systemNeeds),
    ...enabled.map(({ addon, memory }) => [addon, memory] as const),
  ];
  const parts = Object.fromEntries(needs.map(([name, { mebibytes }]) => [name, mebibytes]));
  // The scheduler keeps a large reserve free even if the system does not use it.
  const withheld = sum([
    systemNeeds.kernel.mebibytes,
    Math.ceil(Number(nanosOf(node?.reserved?.memory)) / 1e9 / mebibyte),
    ...enabled.map(({ memory }) => memory.requestedMebibytes ?? 0),
  ]);
  const unused = withheld - sum(Object.values(parts));
  if (unused > 0) parts['rest of node.reserved'] = unused;
  if (workloads.length > 0) parts.application = Math.ceil(shareOf(workloads, machines));
  return parts;
}

/** Spreads the pods, largest first, and returns the load of the fullest machine. Jobs run one at a time. */
function shareOf(workloads: readonly Workload[], machines: number): number {
  const sizeOf = (one: Workload): number => one.requestMebibytes + podMebibytes;
  const { everywhere = [], shared = [], briefly = [] } = Object.groupBy(workloads, ({ spread }) => spread);
  const job = briefly.toSorted((a, b) => b.pods * sizeOf(b) - a.pods * sizeOf(a)).slice(0, 1);
  let loads = new Array<number>(machines).fill(sum(everywhere.map(sizeOf)));
  for (const one of [...shared, ...job].sort((a, b) => sizeOf(b) - sizeOf(a)))
    loads = loads
      .sort((a, b) => a - b)
      .map((load, index) => load + sizeOf(one) * Math.ceil((one.pods - index) / machines));
  return Math.max(...loads);
}

function workloadOf(object: ApiObject): Workload | null {
  const spread = spreads.get(`${object.apiVersion} ${object.kind}`);
  if (spread === undefined) return null;
  const spec = objectAt(object, 'spec', 'jobTemplate').spec ?? objectAt(object, 'spec');
  const pod = objectAt(spec, 'template').spec ?? spec;
  const count = spread === 'briefly' ? 'parallelism' : 'replicas';
  // A recipe that is not strict may have invalid objects, so no field is trusted.
  // A limit is the default request.
  const resourcesOf = (one: unknown) => {
    const memory =
      objectAt(one, 'resources', 'requests').memory ?? objectAt(one, 'resources', 'limits').memory;
    return { requests: ['string', 'number'].includes(typeof memory) ? { memory: String(memory) } : {} };
  };
  const listOf = (field: string) =>
    listAt(pod, field).map(
      (one) => ({ restartPolicy: stringAt(one, 'restartPolicy'), resources: resourcesOf(one) }) as Container,
    );
  const known = {
    containers: listOf('containers'),
    initContainers: listOf('initContainers'),
    resources: resourcesOf(pod),
  };
  return {
    title: `${object.kind} ${object.metadata.name}`,
    spread,
    pods: isSet(spec, count) ? numberAt(spec, count) : 1,
    requestMebibytes: Math.max(0, podRequests(known as PodSpec, new Map()).get('memory') ?? 0) / mebibyte,
  };
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0);
}
