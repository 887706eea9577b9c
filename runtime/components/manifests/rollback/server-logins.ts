/**
 * The password of a database or broker must stay the same for the server and its clients. Some servers ignore
 * a new one, and some take it, so only a working client shows which is in force. Pure.
 */
import { containerRulesOf } from '../../../kubernetes/api/docker-rules.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { listAt, stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { podSpecOf, templateOf } from '../../../kubernetes/controllers/writers/claim-use.ts';
import { subjectOf } from '../objects/workloads.ts';
import { isTask } from '../plan/plan-hook.ts';
import { type ChangedKey, dataKeyWord, passwordInUrl } from './changed-keys.ts';
import { textOf } from './manifest-values.ts';

const serverWord = /postg(res|is)|timescale|pgvector|mysql|mariadb|redis|valkey|mongo|rabbitmq|mosquitto/i;
const loginName = new RegExp(`(${serverWord.source}|^pg|(^|_)(db|database|amqp|mqtt)_).*pass(word)?$`, 'i');

/**
 * Returns whether each changed login stays. Other keys are missing.
 * @param works whether the new pods of a workload have become ready
 * @param unready the workloads whose new pods have not
 */
export function judgeLogins(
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
