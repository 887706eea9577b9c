/**
 * Finds the keys and passwords that a release changes, wherever the manifests have them. Data may be
 * unreadable without the new key, and the old password may be known to the wrong people. Pure.
 */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { isSecret, withField } from '../objects/edit-object.ts';
import { titleOf } from '../objects/references.ts';
import { textOf, type Value, valuesIn } from './manifest-values.ts';

export interface ChangedKey {
  /** The name of its variable or file. */
  readonly name: string;
  readonly old: Value;
  readonly text: string;
  /** The subjects of the workloads that get the new value. Empty if the manifests do not show its users. */
  readonly users: readonly string[];
}

const keyWord =
  /(keys?|key.?base|secrets?|pass(word|wd|phrase)?|pwd|token|salt|pepper|credentials?|(\b|_)(auth|pin))$/i;
/** The name of a key for stored data, as opposed to a login. */
export const dataKeyWord =
  /crypt(?:ion)?.*(key|secret|pass)|pepper|fernet|key.?(ring|base)|(^|[\W_])(salt|(app|data|master).?keys?|previous.?keys?)([\W_]|$)/i;
export const passwordInUrl = /:\/\/[^/@\s]*:([^/@\s]+)@/;
const labelWord = /(sha|commit|version|revision|release|digest|hash|id)$/i;
/** The site needs a Secret of these types to work, and no data depends on it. */
const plumbingType = /^kubernetes\.io\/(tls|docker)/;

export function changedKeys(
  before: readonly ApiObject[],
  after: readonly ApiObject[],
): readonly ChangedKey[] {
  const [earlier, later] = [valuesIn(before), valuesIn(after)];
  const changes = [...later].flatMap(([place, { name, user, value }]) => {
    const old = earlier.get(place)?.value;
    return old && isKeyChange(name, old, value) ? { name, old, text: textOf(value), user } : [];
  });
  const byOld = Map.groupBy(changes, ({ old }) => [titleOf(old.object), ...old.path].join(' '));
  return [...byOld.values()].flatMap((all) => {
    const { name, old, text } = all[0]!;
    const users = [...new Set(all.flatMap(({ user }) => user ?? []))];
    const isPlumbing = users.length === 0 && plumbingType.test(stringAt(old.object, 'type'));
    return isPlumbing ? [] : { name, old, text, users };
  });
}

/** Returns the earlier objects that have these keys, with the new values. */
export function withNewKeys(keys: readonly ChangedKey[]): readonly ApiObject[] {
  return [...Map.groupBy(keys, ({ old }) => old.object)].map(([object, own]) =>
    own.reduce(
      (all, { old, text }) =>
        withField(all, old.path, Buffer.from(text, 'latin1').toString(isSecret(all) ? 'base64' : 'utf8')),
      object,
    ),
  );
}

/** A mistyped address or switch is no key, even in a Secret. In a file, only the changed lines count. */
function isKeyChange(name: string, old: Value, next: Value): boolean {
  const [before, after] = [old, next].map((one) => new Set(textOf(one).split('\n'))) as [
    Set<string>,
    Set<string>,
  ];
  const [lost, gained] = [
    [...before].filter((one) => !after.has(one)),
    [...after].filter((one) => !before.has(one)),
  ];
  if (dataKeyWord.test(name) && lost.length + gained.length > 0) return true;
  if (lost.length === 0) return false;
  if (keyWord.test(name)) return true;
  const loginsIn = (lines: string[]) => lines.flatMap((line) => passwordInUrl.exec(line)?.[1] ?? []);
  if (loginsIn(lost).some((one) => !loginsIn(gained).includes(one))) return true;
  const mayBeRandom = isSecret(old.object) && !labelWord.test(name);
  return lost.some(
    (line) =>
      keyWord.test(/^[\s"']*([\w.-]{1,100})["']?\s*[:=]/.exec(line)?.[1] ?? '') ||
      (mayBeRandom &&
        (/[^\t\r -~\x80-\xff]/.test(line) || /^(?=.*\d)(?=.*[a-z])[\w+=-][\w+/=-]{19,}$/i.test(line))),
  );
}
