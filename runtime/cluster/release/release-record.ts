/** The release of Kubernetes that the cluster serves. A cluster without this record serves the oldest. */
import { oldestRelease } from '../../base/kubernetes-release.ts';
import type { KeyValue } from '../../datastore/state-machine/model.ts';
import type { StateView } from '../../datastore/state-machine/reading.ts';
import { ownPrefix } from '../members/roster.ts';

export const releaseKey = new TextEncoder().encode(`${ownPrefix}kubernetes`);

/** The result can be a release that only a later version knows. */
export function releaseIn(record: Pick<KeyValue, 'value'> | null | undefined): string {
  return record ? Buffer.from(record.value).toString() : oldestRelease;
}

export function readRelease(view: StateView): string {
  return releaseIn(view.get(releaseKey));
}

/** The feature that a member reports if it can serve the release. */
export function featureOf(release: string): string {
  return `kubernetes-${release}`;
}
