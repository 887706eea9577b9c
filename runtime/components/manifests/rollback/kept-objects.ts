/** Keys and rights only move forward. These objects take the place of their namesakes after an undo. Pure. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { withField } from '../objects/edit-object.ts';
import { asUpgrade } from '../objects/forms.ts';
import { referencesOf, titleOf } from '../objects/references.ts';
import { subjectOf } from '../objects/workloads.ts';
import { hashOf } from '../plan/job-runs.ts';
import { isTask } from '../plan/plan-hook.ts';
import { checksumField } from '../read/defaults/restart-on-change.ts';
import type { ReleaseRecord } from '../state/state.ts';
import { addedKeys, withAddedKeys } from './added-keys.ts';
import { changedKeys, withNewKeys } from './changed-keys.ts';
import { judgeLogins } from './server-logins.ts';
import { withoutWithdrawnRights } from './withdrawn-rights.ts';

/** The workloads whose data is what it was before the release, and those that have kept new data. */
export interface DataOutcome {
  readonly returned: readonly string[] | 'all';
  readonly kept: readonly string[];
}

/** Without a look at the claims, each one on which a new pod has run may have new data. */
export function unseenOutcome({ data }: ReleaseRecord): DataOutcome {
  return {
    returned: [],
    kept: (data?.handovers ?? []).flatMap(({ hasRun, writers }) => (hasRun ? writers : [])),
  };
}

/** @param unready the workloads without a ready pod of the failed release */
export function planKept(
  lists: Readonly<Record<'earlier' | 'failed', readonly ApiObject[]>>,
  { data, barrier }: ReleaseRecord,
  { returned, kept }: DataOutcome,
  unready: readonly string[],
): readonly ApiObject[] {
  const [earlier, failed] = [asUpgrade(lists.earlier), asUpgrade(lists.failed)];
  const tasks = barrier === null ? [] : failed.filter(isTask).map(subjectOf);
  const mayHaveUsed = (user: string): boolean => {
    if (returned === 'all' || (returned.includes(user) && !kept.includes(user))) return false;
    const hasRun = tasks.includes(user) && !data?.harmless.includes(user);
    return hasRun || kept.includes(user) || data === undefined || data.served.includes(user);
  };
  const changed = changedKeys(earlier, failed);
  const logins = judgeLogins(
    changed,
    failed,
    (user) => mayHaveUsed(user) && !unready.includes(user),
    unready,
  );
  const keys = changed.filter(
    (key) => logins.get(key) ?? (key.users.length === 0 || key.users.some(mayHaveUsed)),
  );
  const rekeyed = withNewKeys(keys);
  const added = addedKeys(earlier, failed).filter(({ user }) => mayHaveUsed(user));
  const all = withKept(rekeyed, withAddedKeys(withKept(earlier, rekeyed), added));
  return [...withKept(all, withNewChecksums(earlier, all)), ...withoutWithdrawnRights(earlier, failed)];
}

/** The users of kept keys get another checksum, so that they restart when these keys go back too. */
function withNewChecksums(earlier: readonly ApiObject[], kept: readonly ApiObject[]): readonly ApiObject[] {
  const titles = new Set(kept.map(titleOf));
  return withKept(earlier, kept).flatMap((one) => {
    const checksum = stringAt(one, ...checksumField);
    const isUser =
      checksum !== '' && !isTask(one) && referencesOf(one).some(({ title }) => titles.has(title));
    return isUser ? withField(one, checksumField, hashOf(checksum)) : [];
  });
}

/** An object without a namesake holds an added key, and comes before its users. */
export function withKept(objects: readonly ApiObject[], kept: readonly ApiObject[]): readonly ApiObject[] {
  const byTitle = new Map(kept.map((one) => [titleOf(one), one]));
  const titles = new Set(objects.map(titleOf));
  return [
    ...kept.filter((one) => !titles.has(titleOf(one))),
    ...objects.map((one) => byTitle.get(titleOf(one)) ?? one),
  ];
}
