/**
 * Remembers the nominated pods. A pod is nominated for a node when other pods were preempted there to make
 * room for it. Until a nominated pod runs, pods with a lower priority must not take its room on this node.
 * (pkg/scheduler/backend/queue/nominator.go)
 */
import type { ClusterState } from '../cluster/cluster-state.ts';
import type { PodFacts } from '../cluster/pod-facts.ts';

export type Nominations = ReturnType<typeof openNominations>;

export function openNominations(state: ClusterState) {
  const nominated = new Map<string, { readonly pod: PodFacts; readonly nodeName: string }>();
  return {
    put: (pod: PodFacts, nodeName: string) => void nominated.set(pod.uid, { pod, nodeName }),
    remove: (uid: string) => void nominated.delete(uid),
    isEmpty: () => nominated.size === 0,
    /** The node on which room is made for the pod; null if there is none. */
    nodeOf: (uid: string) => nominated.get(uid)?.nodeName ?? null,
    /** Removes and returns the nominated pods on this node with a lower priority. */
    displace: (nodeName: string, priority: number) => {
      const displaced = [...nominated.values()]
        .filter((one) => one.nodeName === nodeName && one.pod.priority < priority)
        .map(({ pod }) => pod);
      for (const { uid } of displaced) nominated.delete(uid);
      return displaced;
    },
    /**
     * Calls `decide` with nominated pods temporarily added to the cluster state, so that `pod` cannot take
     * room that is reserved for them.
     */
    respect: <Result>(pod: PodFacts, decide: () => Result) => {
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
