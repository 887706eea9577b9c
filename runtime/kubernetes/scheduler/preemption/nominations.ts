/**
 * Remembers the nominated pods. A pod is nominated for a node when other pods were preempted there to make
 * room for it. Until a nominated pod runs, pods with a lower priority must not take its room on this node.
 * (pkg/scheduler/backend/queue/nominator.go)
 */
import type { ClusterState } from '../cluster/cluster-state.ts';
import type { PodFacts } from '../cluster/pod-facts.ts';

export interface Nominations {
  readonly put: (pod: PodFacts, nodeName: string) => void;
  readonly remove: (uid: string) => void;
  readonly isEmpty: () => boolean;
  /** The node on which room is made for the pod; null if there is none. */
  readonly nodeOf: (uid: string) => string | null;
  /** Removes and returns the nominated pods on this node with a lower priority. */
  readonly displace: (nodeName: string, priority: number) => readonly PodFacts[];
  /**
   * Calls `decide` with nominated pods temporarily added to the cluster state, so that `pod` cannot take room
   * that is reserved for them.
   */
  readonly respect: <Result>(pod: PodFacts, decide: () => Result) => Result;
}

export function openNominations(state: ClusterState): Nominations {
  const nominated = new Map<string, { readonly pod: PodFacts; readonly nodeName: string }>();
  return {
    put: (pod, nodeName) => void nominated.set(pod.uid, { pod, nodeName }),
    remove: (uid) => void nominated.delete(uid),
    isEmpty: () => nominated.size === 0,
    nodeOf: (uid) => nominated.get(uid)?.nodeName ?? null,
    displace: (nodeName, priority) => {
      const displaced = [...nominated.values()]
        .filter((one) => one.nodeName === nodeName && one.pod.priority < priority)
        .map(({ pod }) => pod);
      for (const { uid } of displaced) nominated.delete(uid);
      return displaced;
    },
    respect: (pod, decide) => {
      const others = [...nominated.values()].filter(
        (one) => one.pod.uid !== pod.uid && one.pod.priority >= pod.priority && !state.hasPod(one.pod.uid),
      );
      for (const one of others) state.putPod(one.pod, one.nodeName);
      try {
        return decide();
      } finally {
        for (const one of others) state.removePod(one.pod.uid);
      }
    },
  };
}
