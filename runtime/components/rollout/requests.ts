/**
 * An operator's requests about the updates of the cluster (`trivet update status`, `now`, `pause`, `resume`,
 * `pin`). Any node can answer these requests.
 */
import * as z from 'zod';
import type { RolloutAnswer } from '../../admin/protocol.ts';
import { ApiError } from '../../kubernetes/api/status.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { showUrl } from '../downloads/download-error.ts';
import { explainFailure } from './plan-turn.ts';
import type { RolloutState } from './state.ts';
import { readStored, type StoredState, writeStored } from './stored-state.ts';
import { factsIn } from './system-facts.ts';

export const rolloutParams = z.discriminatedUnion('action', [
  z.object({ action: z.enum(['status', 'pause', 'resume', 'unpin']) }),
  /** `retry`: also install versions that have failed before. */
  z.object({ action: z.literal('now'), retry: z.boolean().default(false) }),
  z.object({ action: z.literal('pin'), version: z.string().min(1).max(64) }),
]);
export type RolloutParams = z.infer<typeof rolloutParams>;

const maxAttempts = 5;
const laterVersion =
  'A newer version of Trivet manages the updates of this cluster: send the command to a machine that runs it.';

/** Rejects with an `ApiError` if the API does not answer. */
export async function serveRollout(client: ApiClient, params: RolloutParams): Promise<RolloutAnswer> {
  for (let attempt = 1; params.action !== 'status'; attempt += 1) {
    const stored = await readStored(client);
    if (stored === null) throw new ApiError('Conflict', laterVersion);
    try {
      await writeStored(client, stored, { ...stored, state: changed(stored.state, params) });
      break;
    } catch (error) {
      const isConflict = error instanceof ApiError && ['Conflict', 'AlreadyExists'].includes(error.reason);
      if (!isConflict || attempt >= maxAttempts) throw error;
    }
  }
  return describe(client);
}

function changed(state: RolloutState, params: RolloutParams): RolloutState {
  switch (params.action) {
    case 'pause':
      return { ...state, paused: true, startedByOperator: false };
    case 'resume':
      return { ...state, paused: false };
    case 'pin':
      return { ...state, pin: params.version };
    case 'unpin':
      return { ...state, pin: null };
    case 'now': {
      const again = params.retry ? { failures: [], skipped: [] } : {};
      const requestNumber = state.requestNumber + 1;
      return { ...state, ...again, paused: false, startedByOperator: true, requestNumber };
    }
    case 'status':
      return state;
  }
}

async function describe(client: ApiClient): Promise<RolloutAnswer> {
  const [stored, nodes] = await Promise.all([
    readStored(client),
    client.list({ ...resources.nodes, namespace: '' }),
  ]);
  const machines = nodes.items.map((node) => ({ name: node.metadata.name ?? '', facts: factsIn(node) }));
  const sources = new Set(machines.flatMap(({ facts }) => facts?.source?.url ?? []));
  const state = stored?.state ?? null;
  return {
    sources: [...sources].map(showSource),
    paused: state?.paused ?? false,
    pin: state?.pin ?? null,
    text: stored === null ? laterVersion : stored.text,
    problems: problemsIn(stored),
    machines: machines.map(({ name, facts }) => ({
      name,
      version: facts?.version ?? null,
      state: facts?.state ?? 'unknown',
    })),
  };
}

/** Returns a sentence for each problem, for `trivet status`. Rejects with an `ApiError`. */
export async function readWarnings(client: ApiClient): Promise<readonly string[]> {
  return problemsIn(await readStored(client)).map((problem) => `Updates: ${problem}`);
}

function problemsIn(stored: StoredState | null): readonly string[] {
  if (stored === null) return [];
  const { problem, state } = stored;
  return [
    ...(problem ? [problem] : []),
    ...state.failures.map(explainFailure),
    ...state.skipped.map(
      ({ node, version, reason }) =>
        `${node} could not install version ${version}, and waits for the next version. ${reason}`,
    ),
  ];
}

/** Shows the URL as it is written, unless it may contain a secret. */
function showSource(text: string): string {
  const url = URL.parse(text);
  return url !== null && /[@?#]/.test(text) ? showUrl(url) : text;
}
