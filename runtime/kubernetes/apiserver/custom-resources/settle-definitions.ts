/**
 * The controller of CustomResourceDefinitions. It accepts a definition's names and marks the definition as
 * established. Before a definition is deleted, the controller deletes the definition's objects.
 * `plan-definition.ts` decides; this file writes. Every node may run this controller at the same time,
 * because each write is based on the current object, and nothing is written if nothing changes.
 */

import { clearTimeout, setTimeout } from '../../../base/host/time.ts';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import type { CustomResourceDefinition } from '../../api/schemas/generated/types/apiextensions-v1.ts';
import { noAdmission } from '../handlers/admission.ts';
import { deleteListed } from '../handlers/delete.ts';
import type { WriteDependencies } from '../handlers/dependencies.ts';
import type { CustomKinds } from './custom-kinds.ts';
import { asDefinition, isTerminating } from './definition.ts';
import { cleanupFinalizer, planCleanup, planDefinition, withCondition } from './plan-definition.ts';

export interface SettleOptions {
  readonly kinds: CustomKinds;
  readonly dependencies: WriteDependencies;
  /** Called after an error. The work is then repeated. */
  readonly onFault: (error: unknown) => void;
}

/** The interval of retries after an error, and while objects are being deleted. */
const againMilliseconds = 1_000;

export function settleDefinitions(options: SettleOptions): { close(): Promise<void> } {
  const { kinds, onFault } = options;
  let isClosed = false;
  let isWanted = true;
  let running: Promise<void> | null = null;
  let timer: NodeJS.Timeout | undefined;
  const wake = (): void => {
    isWanted = true;
    if (isClosed || running !== null) return;
    running = run().finally(() => {
      running = null;
      if (isWanted) wake();
    });
  };
  const run = async (): Promise<void> => {
    clearTimeout(timer);
    isWanted = false;
    await kinds.ready;
    const waits = await settleAll(options).catch((error: unknown) => {
      onFault(error);
      return true;
    });
    if (waits && !isClosed) timer = setTimeout(wake, againMilliseconds);
  };
  const stop = kinds.onChange(wake);
  wake();
  return {
    close: async () => {
      isClosed = true;
      isWanted = false;
      stop();
      clearTimeout(timer);
      await running;
    },
  };
}

/** @returns whether to run again soon, even if no definition changes */
async function settleAll(options: SettleOptions): Promise<boolean> {
  const all = options.kinds.definitions();
  const waits: boolean[] = [];
  for (const definition of all) {
    if (isTerminating(definition)) waits.push(await cleanUp(options, definition));
    else await settle(options, definition, all);
  }
  return waits.includes(true);
}

async function settle(
  { kinds, dependencies }: SettleOptions,
  definition: CustomResourceDefinition,
  all: readonly CustomResourceDefinition[],
): Promise<void> {
  const now = dependencies.now();
  if (planDefinition(definition, all, now) === (definition.status ?? {})) return;
  await change(kinds, definition, (current) => ({ ...current, status: planDefinition(current, all, now) }));
}

async function cleanUp(options: SettleOptions, definition: CustomResourceDefinition): Promise<boolean> {
  const { kinds, dependencies } = options;
  const kind = kinds.storedKind(definition);
  const { items = [] } = (await kind?.objects.list('', { kind: 'newest', limit: 0 })) ?? {};
  const step = planCleanup(definition, items.length);
  switch (step.kind) {
    case 'none':
      return false;
    case 'deleteObjects':
      if (kind !== null) await deleteListed(kind, items, ownDeletion, dependencies);
      return true;
    case 'release':
      await change(kinds, definition, (current) => ({
        ...current,
        metadata: {
          ...current.metadata,
          finalizers: current.metadata?.finalizers?.filter((name) => name !== cleanupFinalizer) ?? [],
        },
        status: withCondition(current.status ?? {}, step.condition, dependencies.now()),
      }));
      return false;
  }
}

const ownDeletion = {
  uid: '',
  resourceVersion: '',
  graceSeconds: null,
  propagation: 'Background',
  dryRun: false,
  user: { name: 'system:apiserver', uid: '', groups: ['system:masters'], extra: {} },
  admission: noAdmission,
  warn: () => {},
} as const;

const definitions = { group: 'apiextensions.k8s.io', version: 'v1', resource: 'customresourcedefinitions' };

async function change(
  kinds: CustomKinds,
  { metadata }: CustomResourceDefinition,
  make: (current: CustomResourceDefinition) => CustomResourceDefinition,
): Promise<void> {
  const resource = kinds.resource(definitions);
  if (resource === null) throw new Error('the resource customresourcedefinitions is not served');
  const kind = kinds.served(resource);
  await kind.objects.change(metadata?.name ?? '', (current) => {
    const next = kind.normalize(make(asDefinition(current)) as unknown as ApiObject);
    const { deletionTimestamp, finalizers = [] } = next.metadata;
    const isOver = (deletionTimestamp ?? null) !== null && finalizers.length === 0;
    return isOver ? { kind: 'delete' } : { kind: 'store', object: next };
  });
}
