/**
 * Makes room for a pod that fits nowhere, by removing pods with a lower priority.
 * (pkg/scheduler/framework/plugins/defaultpreemption)
 */

import { type Clock, timeOf } from '../../../base/clock.ts';
import type { ApiObject, PodObject } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { ApiClient } from '../../client/api-client.ts';
import type { Lister } from '../../client/machinery/object-index.ts';
import { conditionPatch, podStatusPatch } from '../../client/machinery/patch-condition.ts';
import type { RecordEvent } from '../../client/machinery/record-events.ts';
import { resources } from '../../client/object-ref.ts';
import { perform, removalOf } from '../../client/writes.ts';
import { type Choice, explain } from '../choose-node.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import type { PodFacts } from '../cluster/pod-facts.ts';
import type { Profile } from '../profiles/read-profiles.ts';
import { findVictims, startOf, type Victims } from './find-victims.ts';
import type { Nominations } from './nominations.ts';

export interface PreemptionOptions {
  readonly client: ApiClient;
  readonly tell: RecordEvent;
  readonly clock: Clock;
  readonly state: ClusterState;
  readonly profile: Profile;
  readonly nominations: Nominations;
  readonly pods: Lister<Pod>;
  readonly budgets: Lister;
}

export interface Preemption {
  /** Why no pod is removed, in the words of the upstream scheduler; '' if pods are removed. */
  readonly refusal: string;
  /** Removes the pods. */
  readonly run: () => Promise<void>;
}

const nothing = async (): Promise<void> => {};

export function preempt(
  pod: PodObject,
  facts: PodFacts,
  choice: Choice & { readonly kind: 'none' },
  options: PreemptionOptions,
): Preemption {
  const { state, profile, nominations, pods, budgets } = options;
  const nodeCount = state.snapshot.nodes.length;
  if (nodeCount === 0 || !profile.preempts) return { refusal: '', run: nothing };
  const refuse = (why: string): Preemption => ({ refusal: ` preemption: ${why}`, run: nothing });
  if (facts.spec.preemptionPolicy === 'Never') return refuse('not eligible due to preemptionPolicy=Never.');
  const nominated = nominations.nodeOf(facts.uid);
  const isLeaving = ({ isTerminating }: PodFacts): boolean => isTerminating;
  if (nominated !== null && state.podsBelow(facts.priority).get(nominated)?.some(isLeaving))
    return refuse('not eligible due to a terminating pod on the nominated node.');
  const victims = nominations.respect(facts, () =>
    findVictims(facts, choice.candidates, {
      state,
      profile,
      budgetsIn: (namespace) => budgets.inNamespace(namespace),
      startedMilliseconds: ({ namespace, name }) => startOf(pods.get(namespace, name)),
    }),
  );
  if (victims === null) {
    const hopeless = nodeCount - choice.candidates.length;
    const reasons = new Map([
      ['No preemption victims found for incoming pod', choice.candidates.length],
      ['Preemption is not helpful for scheduling', hopeless],
    ]);
    return refuse(explain(new Map([...reasons].filter(([, count]) => count > 0)), nodeCount));
  }
  const displaced = nominations.displace(victims.nodeName, facts.priority);
  nominations.put(facts, victims.nodeName);
  return { refusal: '', run: () => removeVictims(pod, victims, displaced, options) };
}

async function removeVictims(
  pod: PodObject,
  { nodeName, pods }: Victims,
  displaced: readonly PodFacts[],
  { client, tell, clock, pods: lister }: PreemptionOptions,
): Promise<void> {
  const nominate = (one: ApiObject, nominatedNodeName: string | null) =>
    perform(client, podStatusPatch(one, { nominatedNodeName }));
  await nominate(pod, nodeName);
  for (const { namespace, name } of displaced) {
    const object = lister.get(namespace, name);
    if (object !== null) await nominate(object, null);
  }
  const scheduler = pod.spec?.schedulerName ?? '';
  const message = `${scheduler}: preempting to accommodate a higher priority pod`;
  const condition = { type: 'DisruptionTarget', status: 'True', reason: 'PreemptionByScheduler', message };
  await Promise.all(
    pods.map(async ({ namespace, name, uid }) => {
      const victim = lister.get(namespace, name);
      if (victim === null || victim.metadata.uid !== uid || isDeleted(victim)) return;
      await perform(client, conditionPatch(victim, condition, timeOf(clock.wallNow())));
      await perform(client, removalOf(resources.pods, victim));
      const text = `Preempted by pod ${pod.metadata.uid} on node ${nodeName}`;
      await tell(victim, { type: 'Normal', reason: 'Preempted', message: text });
    }),
  );
}
