/** Follows resources for addons and network policies, each under a name of its own in the local copy. */
import { type Clock, pause } from '../../../base/clock.ts';
import type { Typed } from '../../api/objects/object-bytes.ts';
import { ApiError } from '../../api/status.ts';
import type { ApiClient, Listed } from '../../client/api-client.ts';
import { type Informer, openInformer } from '../../client/machinery/informer.ts';
import { type Resource, resources } from '../../client/object-ref.ts';
import type { FollowOptions, FurtherResources } from '../../network/follow.ts';
import type { NodeContext } from '../context.ts';
import type { LocalCopy } from './local-copy.ts';
import type { Quorum } from './quorum.ts';

export interface FurtherResourcesOptions extends Pick<NodeContext, 'clock' | 'log' | 'signal'> {
  /** A client that may read everything. */
  readonly client: ApiClient;
  readonly copy: LocalCopy;
  readonly quorum: Pick<Quorum, 'isLost'>;
}

/** A resource that does not exist is listed again at this interval. */
const missingMilliseconds = 3_000;
const pollMilliseconds = 200;

export function furtherResources(options: FurtherResourcesOptions): FurtherResources {
  const { copy, clock, log } = options;
  return {
    follow: <Type>(name: string, resource: Resource<Type>, part: FollowOptions<Type>, own: AbortSignal) => {
      const signal = AbortSignal.any([own, options.signal]);
      const { trim = (object) => object, needsRecords = false, isSelective = false, ...selection } = part;
      const client = trimming(missingAsEmpty(options.client, clock), trim);
      const of = { ...resource, namespace: '', ...selection };
      const source = openInformer({ client, of, clock, random: Math.random, log, signal }) as Informer<Type>;
      const isLate = untilApiIsLate({ ...options, signal }, source);
      return copy.follow(recordName(name), source, { isLate, needsRecords, isSelective, signal });
    },
    select: (name, keys) => copy.select(recordName(name), keys),
    forget: (name) => copy.forget(recordName(name)),
  };
}

/** The prefix keeps these records apart from those of the node's pods. */
function recordName(name: string): string {
  return `+${encodeURIComponent(name)}`;
}

/** Also resolves when the informer has synced or stopped. */
async function untilApiIsLate(
  { copy, quorum, clock, signal }: FurtherResourcesOptions,
  { hasSynced }: Pick<Informer, 'hasSynced'>,
): Promise<void> {
  const isLate = () => copy.state === 'inUse' || (copy.state === 'confirmed' && quorum.isLost);
  while (!signal.aborted && !hasSynced() && !isLate()) await pause(clock, pollMilliseconds, signal);
}

/** An empty resource version makes the informer list again after its watch. */
function missingAsEmpty(client: ApiClient, clock: Clock): ApiClient {
  const isMissing = (error: unknown) => error instanceof ApiError && error.code === 404;
  return {
    ...client,
    list: (of, options) =>
      client.list(of, options).catch(async (error: unknown) => {
        if (!isMissing(error) || (await isDefined(client, of))) throw error;
        return { items: [], continue: '', remaining: 0, resourceVersion: '' };
      }),
    watch: async (of, options, onEvent, signal) => {
      if (options.resourceVersion === '') return await pause(clock, missingMilliseconds, signal);
      await client.watch(of, options, onEvent, signal).catch((error: unknown) => {
        throw isMissing(error) ? new ApiError('Expired', 'the resource was removed') : error;
      });
    },
  };
}

/** An API server that has just started may not serve a stored definition yet. */
async function isDefined(client: ApiClient, { group, version, resource }: Listed): Promise<boolean> {
  const ref = { ...resources.customResourceDefinitions, namespace: '', name: `${resource}.${group}` };
  const definition = await client.find(ref);
  const { conditions = [] } = definition?.status ?? {};
  if (!conditions?.some(({ type, status }) => type === 'Established' && status === 'True')) return false;
  return definition?.spec?.versions?.some(({ name, served }) => name === version && served) === true;
}

function trimming<Type>(client: ApiClient, trim: (object: Typed<Type>) => Partial<Typed<Type>>): ApiClient {
  const trimmed = <Whole extends Typed<unknown>>(object: Whole): Whole => {
    const part = trim(object as unknown as Typed<Type>);
    const kept = Object.entries(object.metadata).filter(([field]) => identity.has(field));
    const metadata = { ...part.metadata, ...Object.fromEntries(kept) };
    return { kind: object.kind, apiVersion: object.apiVersion, ...part, metadata } as unknown as Whole;
  };
  return {
    ...client,
    list: async (of, options) => {
      const list = await client.list(of, options);
      return { ...list, items: list.items.map(trimmed) };
    },
    watch: (of, options, onEvent, signal) =>
      client.watch(
        of,
        options,
        (event) => onEvent(event.type === 'BOOKMARK' ? event : { ...event, object: trimmed(event.object) }),
        signal,
      ),
  };
}

const identity = new Set(['name', 'namespace', 'uid', 'resourceVersion']);
