/**
 * An operator's requests about the updates of the cluster (`trivet update status`, `now`, `pause`, `resume`,
 * `pin`). Any node can answer these requests.
 */

import type { ValidParams } from '../../admin/methods.ts';
import type { RolloutAnswer } from '../../admin/protocol.ts';
import { randomUUID } from '../../base/host/random.ts';
import { headed, type Problem, problemOf, sentencesOf } from '../../base/problems/problem.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { resources } from '../../kubernetes/client/object-ref.ts';
import { showUrl } from '../downloads/download-error.ts';
import { imageInventory } from '../manifests/apply/inventory.ts';
import { beginScheduled } from '../manifests/state/requests.ts';
import { sendRequest, trialRef, type Verdict, verdictsIn } from '../manifests/state/verdicts.ts';
import { factsIn } from '../nodes/system-facts.ts';
import { explainSetback, setbacksOf } from './plan-fallback.ts';
import { explainStranded } from './plan-return.ts';
import { doubtedVersions } from './second-round.ts';
import { explainUnproven, mayStillPass } from './site-failures.ts';
import type { RolloutState } from './state.ts';
import { explainFailure } from './step.ts';
import { changeStored, readStored, type StoredState, unreadableState } from './stored-state.ts';
import type { Subject } from './turn.ts';

/** Rejects with an `ApiError` if the API does not answer. */
export async function serveRollout(
  client: ApiClient,
  params: ValidParams<'update.rollout'>,
): Promise<RolloutAnswer> {
  if (params.action === 'now' && params.retry) await retryVersions(client, null);
  if (params.action !== 'status')
    await changeStored(client, ({ state }) => ({ state: changed(state, params) }));
  return {
    ...(await describe(client)),
    ...(params.action === 'now' && { begun: await beginScheduled(client) }),
  };
}

/** Makes the rollout and the application's trial forget the failures of one version, or of all. */
export async function retryVersions(
  client: ApiClient,
  release: { readonly name: string; readonly version: string } | null,
): Promise<void> {
  const origin = release === null ? '' : `${release.name} ${release.version}`;
  if ((await client.find(trialRef(imageInventory))) !== null)
    await sendRequest(client, imageInventory, { id: randomUUID(), action: 'retry', origin, reason: '' });
  const isKept = ({ version }: Subject): boolean => release !== null && version !== release.version;
  await changeStored(client, ({ state }) => ({
    state: {
      ...state,
      failures: state.failures.filter(isKept),
      skipped: state.skipped.filter(isKept),
      setbacks: state.setbacks.filter(isKept),
      stranded: state.stranded.filter(isKept),
      retrying: release?.version ?? '',
      requestNumber: state.requestNumber + 1,
    },
  }));
}

function changed(state: RolloutState, params: ValidParams<'update.rollout'>): RolloutState {
  switch (params.action) {
    case 'pause':
      return { ...state, paused: true, startedByOperator: false };
    case 'resume':
      return { ...state, paused: false, turn: isHeld(state) && !state.paused ? null : state.turn };
    case 'pin':
      return { ...state, pin: params.version };
    case 'unpin':
      return { ...state, pin: null };
    case 'now': {
      const requestNumber = state.requestNumber + 1;
      return { ...state, paused: false, startedByOperator: true, requestNumber };
    }
    case 'status':
      return state;
  }
}

function isHeld({ turn }: RolloutState): boolean {
  return turn?.phase === 'settle' && turn.isHeld;
}

async function describe(client: ApiClient): Promise<RolloutAnswer> {
  const [trial, stored, nodes] = await Promise.all([
    client.find(trialRef(imageInventory)),
    readStored(client),
    client.list({ ...resources.nodes, namespace: '' }),
  ]);
  const machines = nodes.items.map((node) => ({ name: node.metadata.name ?? '', facts: factsIn(node) }));
  const sources = new Set(machines.flatMap(({ facts }) => facts?.source?.url ?? []));
  const state = stored?.state ?? null;
  const verdicts = verdictsIn(trial);
  const seen = { verdicts, machines: machines.map(({ facts }) => ({ system: facts })) };
  return {
    sources: [...sources].map(showSource),
    paused: state?.paused ?? false,
    pin: state?.pin ?? null,
    text: stored === null ? unreadableState : stored.text,
    problems: problemsIn(stored).map(sentencesOf),
    machines: machines.map(({ name, facts }) => ({
      name,
      version: facts?.version ?? null,
      state: facts?.state ?? 'unknown',
      isUnproven: facts !== null && explainUnproven(seen, facts) !== null,
    })),
    verdicts,
    failures: [...(state?.failures ?? []), ...(state?.skipped ?? [])].map(({ version, node, reason }) => ({
      version,
      node,
      reason,
    })),
    offered: state === null ? null : followedVersion(state, verdicts),
  };
}

/** `trivet update install --all` waits while its version is offered, but must report a stopped one. */
function followedVersion(state: RolloutState, verdicts: readonly Verdict[]): string | null {
  const { offered } = state;
  if (offered === null) return null;
  const hasEnded =
    mayStillPass({ state, verdicts }, offered) && !doubtedVersions(state).includes(offered.version);
  return hasEnded ? null : offered.version;
}

/** Rejects with an `ApiError`. */
export async function readProblems(client: ApiClient): Promise<readonly Problem[]> {
  return problemsIn(await readStored(client)).map((one) => ({ ...one, title: `Updates: ${one.title}` }));
}

const missingWindow = `This site installs nothing from its update source, because each restart interrupts it. Allow a time: trivet config set updates.windows '["02:00-05:00"]'. To update only by hand, set updates.automatic to false.`;

function problemsIn(stored: StoredState | null): readonly Problem[] {
  if (stored === null) return [problemOf('UpdateHeld', 'Cluster', unreadableState)];
  const { problem, state, text } = stored;
  const { turn } = state;
  const setbacks = turn === null || turn.phase === 'settle' ? [] : setbacksOf(state, turn).slice(-1);
  return [
    ...(isHeld(state)
      ? [problemOf('UpdateHeld', 'Cluster', { title: 'The rollout waits for a decision.', advice: text })]
      : []),
    ...setbacks.map((one) => problemOf('UpdatePostponed', `Version ${one.version}`, explainSetback(one))),
    ...(problem
      ? [problemOf('UpdateSourceUnusable', 'UpdateSource', { ...headed(problem), isOfUplink: true })]
      : []),
    // The application's trial reports its own verdicts.
    ...state.failures
      .filter(({ kind }) => kind !== 'rejected')
      .map((one) => problemOf('UpdateFailed', `Version ${one.version}`, explainFailure(one))),
    ...state.stranded.map((one) => problemOf('UpdateNotUndone', `Node ${one.node}`, explainStranded(one))),
    ...state.behind.map(({ node, version, reason }) =>
      problemOf(
        'MachineBehind',
        `Node ${node}`,
        `${node} cannot get version ${version} by itself. ${reason}`,
      ),
    ),
    ...(state.lacksWindow ? [problemOf('UpdateWindowMissing', 'Cluster', missingWindow)] : []),
    ...state.skipped.map(({ kind, node, version, reason }) =>
      problemOf(
        'UpdateSkipped',
        `Node ${node}`,
        `${node} could not install version ${version}, and ${kind === 'absent' ? 'gets it when it returns' : 'waits for the next version'}. ${reason}`,
      ),
    ),
  ];
}

/** Shows the URL as it is written, unless it may contain a secret. */
function showSource(text: string): string {
  const url = URL.parse(text);
  return url !== null && /[@?#]/.test(text) ? showUrl(url) : text;
}
