/**
 * The pod garbage collector: regularly deletes pods that no node takes care of, and the oldest finished pods
 * if there are too many.
 */

import { timeOf } from '../../../base/clock.ts';
import type { ControllerContext } from '../../client/controller-context.ts';
import { runWriter } from '../../client/machinery/controller.ts';
import { resources } from '../../client/object-ref.ts';
import { type ObservedPods, planPodEnd } from './plan-pod-end.ts';

const everyMilliseconds = 20_000;
/** If a node has been missing for this long, its pods are deleted. */
const quarantineMilliseconds = 40_000;

export function runPodEnds(context: ControllerContext): void {
  const { clock, informers } = context;
  const client = context.clientOf('pod-garbage-collector');
  const pods = informers.of(resources.pods);
  const nodes = informers.of(resources.nodes);
  /** Names of missing nodes that still have pods, each with the time at which it was first missing. */
  let missing: ReadonlyMap<string, number> = new Map();
  const observe = (): ObservedPods => {
    const named = new Set(pods.lister.all().map((pod) => pod.spec?.nodeName ?? ''));
    const nowMilliseconds = clock.now();
    const absent = [...named].filter((name) => name !== '' && nodes.lister.get('', name) === null);
    missing = new Map(absent.map((name) => [name, missing.get(name) ?? nowMilliseconds]));
    const gone = absent.filter(
      (name) => nowMilliseconds - (missing.get(name) as number) >= quarantineMilliseconds,
    );
    return {
      pods: pods.lister.all(),
      nodes: nodes.lister.all(),
      gone: new Set(gone),
      now: timeOf(clock.wallNow()),
    };
  };
  runWriter(context, client, {
    name: 'pod ends',
    workers: 1,
    reads: [pods, nodes],
    observe,
    plan: planPodEnd,
    regularly: { keys: () => ['all'], everyMilliseconds },
  });
}
