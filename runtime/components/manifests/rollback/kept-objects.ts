/** Keys and rights only move forward. These objects take the place of their namesakes after an undo. Pure. */

import { containerRulesOf } from '../../../kubernetes/api/docker-rules.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { listAt, stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { podSpecOf, templateOf } from '../../../kubernetes/controllers/writers/claim-use.ts';
import { withField } from '../objects/edit-object.ts';
import { asUpgrade } from '../objects/forms.ts';
import { referencesOf, titleOf } from '../objects/references.ts';
import { subjectOf } from '../objects/workloads.ts';
import { hashOf } from '../plan/job-runs.ts';
import { isTask } from '../plan/plan-hook.ts';
import { checksumField } from '../read/defaults/restart-on-change.ts';
import type { ReleaseRecord } from '../state/state.ts';
import { addedKeys, withAddedKeys } from './added-keys.ts';
import { type ChangedKey, changedKeys, dataKeyWord, passwordInUrl, withNewKeys } from './changed-keys.ts';
import { textOf } from './manifest-values.ts';
import { withoutWithdrawnRights } from './withdrawn-rights.ts';

/** The workloads whose data is what it was before the release, and those that have kept new data. */
export interface DataOutcome {
  readonly returned: readonly string[] | 'all';
  readonly kept: readonly string[];
}

const serverWord = /postg(res|is)|timescale|pgvector|mysql|mariadb|redis|valkey|mongo|rabbitmq|mosquitto/i;
const loginName = new RegExp(`(${serverWord.source}|^pg|(^|_)(db|database|amqp|mqtt)_).*pass(word)?$`, 'i');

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

/**
 * The password of a database or broker must stay the same for the server and its clients. Some servers ignore
 * a new one, and some take it, so only a working client shows which is in force. Returns whether each changed
 * login stays. Other keys are missing.
 * @param works whether the new pods of a workload have become ready
 * @param unready the workloads whose new pods have not
 */
function judgeLogins(
  keys: readonly ChangedKey[],
  objects: readonly ApiObject[],
  works: (subject: string) => boolean,
  unready: readonly string[],
): ReadonlyMap<ChangedKey, boolean> {
  const isServer = (one: ApiObject) =>
    /^(db|database)$/.test(one.metadata.name ?? '') ||
    listAt(podSpecOf(one), 'containers').some((container) => serverWord.test(stringAt(container, 'image')));
  const servers = new Set(objects.filter(isServer).map(subjectOf));
  const checked = new Set(objects.filter((one) => isTask(one) || hasOwnProbe(one)).map(subjectOf));
  return new Map(
    [...Map.groupBy(keys, oldPasswordOf)].flatMap(([password, same]) => {
      const clients = same.flatMap(({ users }) => users).filter((user) => !servers.has(user));
      if (password === null || clients.length === 0) return [];
      // A client without a check also counts as ready while it only tries again.
      const hasFailed = clients.some((client) => unready.includes(client));
      const stays = clients.some((client) => works(client) && (checked.has(client) || !hasFailed));
      return same.map((key) => [key, stays] as const);
    }),
  );
}

function hasOwnProbe(workload: ApiObject): boolean {
  const template = templateOf(workload) as Pod;
  return (template.spec?.containers ?? []).some(
    ({ name, readinessProbe }) => readinessProbe && !containerRulesOf(template, name)?.hasPortCheck,
  );
}

function oldPasswordOf({ name, old }: ChangedKey): string | null {
  const text = textOf(old);
  if (dataKeyWord.test(name) || text.trim().includes('\n')) return null;
  return passwordInUrl.exec(text)?.[1] ?? (loginName.test(name) ? text : null);
}
