/** Writes kubeconfigs, to a file of their own or into a file that already has other clusters. */
import path from 'node:path';
import { parse, stringify } from 'yaml';
import * as z from 'zod';
import { mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from '../../base/host/files.ts';
import { os } from '../../base/host/system.ts';

const entriesSchema = z.array(z.looseObject({ name: z.string() })).nullish();
const kubeconfigSchema = z.looseObject({
  clusters: entriesSchema,
  users: entriesSchema,
  contexts: entriesSchema,
});
type Kubeconfig = z.infer<typeof kubeconfigSchema>;

/** A kubeconfig cannot be read or written. */
export class KubeconfigError extends Error {
  override readonly name = 'KubeconfigError';
}

/** The file that kubectl writes to: the first one in `KUBECONFIG`, or `~/.kube/config`. */
export function usualKubeconfig(environment: NodeJS.ProcessEnv): string {
  const [first] = (environment.KUBECONFIG ?? '').split(path.delimiter).filter((file) => file !== '');
  return first ?? path.join(environment.HOME ?? os.homedir(), '.kube', 'config');
}

/**
 * Adds the clusters, users and contexts of `text` to the file. The current context of `text` becomes the
 * current context of the file. Entries with the same name are replaced; all others stay. Throws
 * `KubeconfigError`.
 */
export function mergeKubeconfig(file: string, text: string): void {
  const before = readKubeconfig(file);
  const added = kubeconfigSchema.parse(parse(text));
  const merged = {
    ...before,
    ...added,
    clusters: mergeEntries(before.clusters, added.clusters),
    users: mergeEntries(before.users, added.users),
    contexts: mergeEntries(before.contexts, added.contexts),
  };
  mkdirSync(path.dirname(file), { recursive: true, mode: 0o700 });
  writePrivate(file, stringify(merged, { lineWidth: 0 }));
}

/**
 * Removes a user from the file, with its contexts and their clusters. No other context becomes the current
 * one, because the next command of kubectl would then act on a cluster that nobody has chosen. Throws
 * `KubeconfigError`.
 */
export function removeFromKubeconfig(file: string, user: string): void {
  const { 'current-context': current, ...before } = readKubeconfig(file);
  if (!before.users?.some(({ name }) => name === user)) return;
  const partsOf = (entry: object) =>
    (entry as { context?: { user?: string; cluster?: string } }).context ?? {};
  const removed = (before.contexts ?? []).filter((entry) => partsOf(entry).user === user);
  const contexts = (before.contexts ?? []).filter((entry) => !removed.includes(entry));
  const uses = (entries: readonly object[], cluster: string): boolean =>
    entries.some((entry) => partsOf(entry).cluster === cluster);
  const after = {
    ...before,
    clusters: before.clusters?.filter(({ name }) => !uses(removed, name) || uses(contexts, name)),
    users: before.users.filter(({ name }) => name !== user),
    contexts,
    'current-context': removed.some(({ name }) => name === current) ? '' : current,
  };
  writePrivate(file, stringify(after, { lineWidth: 0 }));
}

/** Returns the names of the file's users. Throws `KubeconfigError`. */
export function usersIn(file: string): readonly string[] {
  return readKubeconfig(file).users?.map(({ name }) => name) ?? [];
}

/** Replaces a file atomically. Only its owner can read it. Throws `KubeconfigError`. */
export function writePrivate(file: string, text: string): void {
  const temporary = `${file}.${process.pid}`;
  try {
    rmSync(temporary, { force: true });
    writeFileSync(temporary, text, { mode: 0o600, flag: 'wx' });
    renameSync(temporary, file);
  } catch (error) {
    rmSync(temporary, { force: true });
    throw new KubeconfigError(`${file} cannot be written: ${(error as Error).message}.`, { cause: error });
  }
}

function readKubeconfig(file: string): Kubeconfig {
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return {};
    throw new KubeconfigError(`${file} cannot be read: ${(error as Error).message}.`, { cause: error });
  }
  try {
    return kubeconfigSchema.parse(parse(text) ?? {});
  } catch (error) {
    const advice = 'Nothing was changed: repair the file, or name another one in the variable KUBECONFIG.';
    throw new KubeconfigError(`${file} is not a kubeconfig. ${advice}`, { cause: error });
  }
}

function mergeEntries(before: Kubeconfig['users'], added: Kubeconfig['users']): Kubeconfig['users'] {
  const names = new Set((added ?? []).map(({ name }) => name));
  return [...(before ?? []).filter(({ name }) => !names.has(name)), ...(added ?? [])];
}
