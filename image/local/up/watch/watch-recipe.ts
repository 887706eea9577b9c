/** `trivet up --watch`: brings each saved file into the running application, until the user ends it. */

import { once } from 'node:events';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { watch } from 'chokidar';
import { messageOf } from '../../../../runtime/base/message-of.ts';
import { dropOwnResults } from '../../../base/cache/cache.ts';
import { imagesStage } from '../../../builder/containers/make-images.ts';
import { builtStage } from '../../../builder/containers/oci-layout.ts';
import type { ClusterApi } from '../cluster-api.ts';
import { isWatched, planChanges, rootsOf, type ServiceChange, type Triggers } from './plan-changes.ts';
import { readTriggers } from './read-triggers.ts';
import { SyncedFiles } from './synced-files.ts';

export interface WatchOptions {
  readonly recipeFile: string;
  readonly api: ClusterApi;
  /** Does what `trivet up` does for a running cluster. */
  readonly apply: () => Promise<unknown>;
  readonly exec: (service: string, command: readonly string[]) => Promise<unknown>;
  readonly say: (text: string) => void;
}

/** Editors and Git write several files in a row. */
const quietMilliseconds = 100;
const followMilliseconds = 1_000;

/** @param first the result of `readTriggers` */
export async function watchRecipe(options: WatchOptions, first: Triggers): Promise<never> {
  const { recipeFile, say } = options;
  const synced = new SyncedFiles(options.api);
  const changed = new Set<string>();
  let triggers = first;
  let files = await openWatcher(triggers, changed, say);
  say('Watching for changes. Ctrl-C ends this, and leaves the cluster running.');
  for (let followedAt = 0, previousStart = 0; ;) {
    const { size } = changed;
    await sleep(quietMilliseconds);
    if (size === 0 && performance.now() > followedAt + followMilliseconds) {
      await synced.follow().catch(() => {});
      followedAt = performance.now();
    }
    if (size === 0 || changed.size > size) continue;
    const batch = [...changed];
    changed.clear();
    try {
      if (await follow(options, synced, planChanges(triggers, batch))) continue;
      const began = performance.now();
      say(`Applying the change of ${path.relative('.', batch[0]!)}${batch.length > 1 ? ' and others' : ''}.`);
      const [before, next] = [files, await readTriggers(recipeFile)];
      if (JSON.stringify(next) !== JSON.stringify(triggers)) files = await openWatcher(next, changed, say);
      triggers = next;
      if (files !== before) await before.close();
      const startedAt = Date.now();
      await options.apply();
      await synced.forget();
      say(`Applied after ${secondsSince(began)} s.`);
      // The images of the previous version stay, so that an edit is undone quickly.
      await dropOwnResults([builtStage, imagesStage], previousStart);
      previousStart = startedAt;
    } catch (error) {
      say(`${messageOf(error)}\nThe next change is tried again.`);
    }
  }
}

/** Resolves with false if the change needs a release. */
async function follow(
  { exec, say }: WatchOptions,
  synced: SyncedFiles,
  { applies, services }: ReturnType<typeof planChanges>,
): Promise<boolean> {
  for (const change of services) {
    const isDone = await synced.change(change).catch((error: unknown) => {
      say(
        `${change.service}: the files cannot be copied (${(error as NodeJS.ErrnoException).code ?? messageOf(error)}).`,
      );
      return false;
    });
    // A program that has crashed on an earlier change runs no container into which its repair could go.
    if (!isDone) return false;
    for (const command of change.commands) await exec(change.service, command);
    if (change.copies.length > 0 || change.restarts) say(describe(change));
  }
  return !applies;
}

function describe({ service, copies, restarts }: ServiceChange): string {
  const what = copies.length === 1 ? copies[0]!.target : `${copies.length} files`;
  return `${service}: ${[copies.length > 0 && `synced ${what}`, restarts && 'restarted'].filter(Boolean).join(', and ')}.`;
}

/** Adds each changed path to `changed`. */
async function openWatcher(triggers: Triggers, changed: Set<string>, say: WatchOptions['say']) {
  const initial = {
    ...triggers,
    settings: [],
    sources: [],
    rules: triggers.rules.filter((one) => one.isInitial),
  };
  const watcher = watch([...rootsOf(triggers)], {
    ignored: (file) => !isWatched(triggers, file),
    followSymlinks: false,
  });
  let isReady = false;
  watcher.on('error', (error) => say(`Some files are not watched: ${messageOf(error)}`));
  watcher.on('all', (_event, file) => {
    if (
      isReady ||
      (!planChanges(triggers, [file]).applies && planChanges(initial, [file]).services.length > 0)
    )
      changed.add(file);
  });
  await once(watcher, 'ready').catch(() => {});
  isReady = true;
  return watcher;
}

function secondsSince(began: number): string {
  return ((performance.now() - began) / 1_000).toFixed(1);
}
