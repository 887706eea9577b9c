/**
 * Collects the metrics that `/metrics` of this node shows: the counters of the API server, the number of
 * stored objects, and the state of the store.
 */

import { monotonicNow } from '../../base/host/time.ts';
import type { Store } from '../../datastore/store.ts';
import type { Kinds } from '../../kubernetes/apiserver/handlers/kinds.ts';
import type { Metric } from '../../kubernetes/apiserver/metrics/metric-types.ts';
import { measureObjects, measureStore } from '../../kubernetes/apiserver/metrics/store-metrics.ts';
import { type WriteMetrics, writeMetrics } from '../../kubernetes/apiserver/metrics/write-metrics.ts';
import { kubernetesVersion } from './kubernetes-version.ts';

export function openApiMetrics(store: Store, kinds: Kinds, counted: readonly Metric[]): WriteMetrics {
  const nowMilliseconds = (): number => monotonicNow();
  return writeMetrics([
    buildInfo(),
    ...counted,
    measureObjects(store, kinds, nowMilliseconds),
    ...measureStore(store, nowMilliseconds),
  ]);
}

export function buildInfo(): Metric {
  const { major, minor, gitVersion, gitCommit, gitTreeState, buildDate, goVersion, compiler, platform } =
    kubernetesVersion() as Record<string, string>;
  const labels = {
    major,
    minor,
    git_version: gitVersion,
    git_commit: gitCommit,
    git_tree_state: gitTreeState,
    build_date: buildDate,
    go_version: goVersion,
    compiler,
    platform,
  } as Record<string, string>;
  return {
    name: 'kubernetes_build_info',
    help: 'The version of Trivet; the value is always 1.',
    type: 'gauge',
    read: () => [{ labels, value: 1 }],
  };
}
