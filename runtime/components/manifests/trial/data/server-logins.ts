/**
 * The password of a database or broker must stay the same for the server and its clients. Some servers ignore
 * a new one, and some take it, so only a working client shows which is in force. Pure.
 */
import type { ApiObject } from '../../../../kubernetes/api/objects/object-bytes.ts';
import { listAt, stringAt } from '../../../../kubernetes/api/objects/read-path.ts';
import { podSpecOf } from '../../../../kubernetes/controllers/writers/claim-use.ts';
import { subjectOf } from '../workloads.ts';
import { type ChangedKey, dataKeyWord, passwordInUrl } from './changed-keys.ts';
import { textOf } from './manifest-values.ts';

const serverWord = /postg(res|is)|timescale|pgvector|mysql|mariadb|redis|valkey|mongo|rabbitmq|mosquitto/i;
const loginName = new RegExp(`(${serverWord.source}|^pg|(^|_)(db|database|amqp|mqtt)_).*pass(word)?$`, 'i');

/**
 * Returns whether each changed login stays. Other keys are missing.
 * @param works whether the new pods of a workload have become ready
 */
export function judgeLogins(
  keys: readonly ChangedKey[],
  objects: readonly ApiObject[],
  works: (subject: string) => boolean,
): ReadonlyMap<ChangedKey, boolean> {
  const isServer = (one: ApiObject) =>
    /^(db|database)$/.test(one.metadata.name ?? '') ||
    listAt(podSpecOf(one), 'containers').some((container) => serverWord.test(stringAt(container, 'image')));
  const servers = new Set(objects.filter(isServer).map(subjectOf));
  return new Map(
    [...Map.groupBy(keys, oldPasswordOf)].flatMap(([password, same]) => {
      const clients = same.flatMap(({ users }) => users).filter((user) => !servers.has(user));
      if (password === null || clients.length === 0) return [];
      return same.map((key) => [key, clients.some(works)] as const);
    }),
  );
}

function oldPasswordOf({ name, old }: ChangedKey): string | null {
  const text = textOf(old);
  if (dataKeyWord.test(name) || text.trim().includes('\n')) return null;
  return passwordInUrl.exec(text)?.[1] ?? (loginName.test(name) ? text : null);
}
