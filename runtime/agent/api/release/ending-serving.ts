import { setMaxListeners } from 'node:events';
import type { Serving } from '../../../datastore/etcd/serving-condition.ts';

/** Like `serving` until `ended` aborts. The watches of a server then end, and clients start them anew. */
export function endingServing(serving: Serving, ended: AbortSignal): Serving {
  let joined: { readonly of: AbortSignal; readonly signal: AbortSignal } | undefined;
  return {
    get obstacle() {
      return ended.aborted ? 'This node is switching to another version of Kubernetes.' : serving.obstacle;
    },
    get lost() {
      if (joined?.of !== serving.lost) {
        joined = { of: serving.lost, signal: AbortSignal.any([serving.lost, ended]) };
        setMaxListeners(0, joined.signal);
      }
      return joined.signal;
    },
  };
}
