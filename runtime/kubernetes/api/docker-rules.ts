/**
 * The annotation by which a pod asks its node to behave as Docker does (docs/decisions/releases.md). It has
 * what the fields of a pod cannot say. The builder writes it for the services of a Compose project.
 */
import * as z from 'zod';
import type { ContainerStatus, Pod } from './schemas/generated/types/api-core-v1.ts';

export const dockerAnnotation = 'trivet/docker';
/** A pod with a port check has this condition. It is true once its containers have opened their ports. */
export const portsCondition = 'trivet/PortsOpen';

/** Docker restarts a container at once if it has run for this long. */
export const longRunMilliseconds = 10_000;

export const ulimitNames = `as core cpu data fsize locks memlock msgqueue nice nofile nproc rss rtprio rttime
  sigpending stack`.split(/\s+/);
/** Docker allows these sysctls, because each container has its own values. */
export const namespacedSysctl =
  /^((net|fs\.mqueue)\.[\w./-]+|kernel\.(msgmax|msgmnb|msgmni|sem|shmall|shmmax|shmmni|shm_rmid_forced))$/;
export const hostsName = /^\w[\w.-]{0,252}$/;

/** -1 means no limit. */
const limit = z.int().min(-1);
const names = z.array(z.string().regex(hostsName)).optional();

const containerSchema = z.object({
  /** If the program ends by itself with exit code 0, it is not started again, and counts as ready. */
  mayFinish: z.boolean().optional(),
  /** The readiness probe was not written by the user, and only looks for an open port. */
  hasPortCheck: z.boolean().optional(),
  /** The program can change the pod's network, so each of its runs gets a new one. */
  needsNewNetwork: z.boolean().optional(),
  ulimits: z.partialRecord(z.enum(ulimitNames), z.object({ soft: limit, hard: limit })).optional(),
});

const schema = z.object({
  /** These names lead to the pod's own address. The first one is its full name. */
  ownNames: names,
  /** These names lead to the node's address. */
  nodeNames: names,
  /** The workloads that this one needs, also through others. `trivet stop` ends them later. */
  dependsOn: z.array(z.string()).optional(),
  sysctls: z.record(z.string().regex(namespacedSysctl), z.string()).optional(),
  /** The containers that are services, by their names. They keep their files when they restart. */
  containers: z.record(z.string(), containerSchema),
});

export type DockerRules = z.infer<typeof schema>;
export type ContainerRules = z.infer<typeof containerSchema>;
type Annotated = Pick<Pod, 'metadata'>;

const parsed = new WeakMap<object, DockerRules | null>();

/** Returns null if the annotation is missing or invalid. */
export function dockerRulesOf({ metadata }: Annotated): DockerRules | null {
  const annotations = metadata?.annotations;
  const text = annotations?.[dockerAnnotation];
  if (annotations === undefined || text === undefined) return null;
  if (!parsed.has(annotations)) parsed.set(annotations, parse(text));
  return parsed.get(annotations) ?? null;
}

export function containerRulesOf(pod: Annotated, name: string): ContainerRules | undefined {
  const containers = dockerRulesOf(pod)?.containers ?? {};
  return Object.hasOwn(containers, name) ? containers[name] : undefined;
}

/** Whether the last run was a turn of a worker that ends by design, and not a crash. */
export function hasEndedByDesign(
  pod: Annotated,
  { name, state, lastState }: Pick<ContainerStatus, 'name' | 'state' | 'lastState'>,
): boolean {
  const { exitCode, startedAt = '', finishedAt = '' } = state?.terminated ?? lastState?.terminated ?? {};
  const ranMilliseconds = Date.parse(finishedAt) - Date.parse(startedAt);
  return (
    containerRulesOf(pod, name) !== undefined && exitCode === 0 && ranMilliseconds >= longRunMilliseconds
  );
}

function parse(text: string): DockerRules | null {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    return null;
  }
}
