/**
 * Keeps the old program from starting between a hook that writes to its claim, and the apply of its new
 * template. The inventory lists such workloads before the hook is created, and the controllers create no pod
 * for them (`kubernetes/controllers/writers/`).
 */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { titleOf, writtenClaims } from '../../../kubernetes/controllers/writers/claim-use.ts';
import { hasProgramOf, hooksHaveTaken } from '../../../kubernetes/controllers/writers/one-writer.ts';
import { stoppedIn } from '../../../kubernetes/controllers/writers/pending-upgrades.ts';
import type { Observation } from '../plan/observe.ts';
import type { HelmRelease } from '../plan/plan-helm-releases.ts';
import { isTask } from '../plan/plan-hook.ts';
import { isKept, type WantedObject } from '../plan/plan-manifests.ts';
import type { KeyedChecksums } from '../read/defaults/keyed-checksums.ts';
import type { Refusal } from './inventory.ts';

type Changed = Pick<WantedObject, 'key' | 'live'> & { readonly isDropped?: boolean };

/** The state of one round. */
export class StoppedWriters {
  /** The titles of the workloads. An entry outlasts its release, because the next one has the same data. */
  readonly stopped: Set<string>;
  readonly #wanted: readonly WantedObject[];
  /** The writers whose manifests have another program than their objects, or are dropped. */
  readonly #changed: readonly Changed[];

  static async observe(
    { wanted, dropped }: Observation,
    inventory: ApiObject | null,
    checksums: KeyedChecksums,
  ): Promise<StoppedWriters> {
    const isWriter = (live: ApiObject | null) =>
      live?.apiVersion === 'apps/v1' && writtenClaims(live).length > 0;
    const changed: Changed[] = dropped
      .filter(({ live }) => isWriter(live) && !isKept(live!))
      .map((one) => ({ ...one, isDropped: true }));
    for (const one of wanted) {
      const { manifest, live } = one;
      if (isWriter(live) && !hasProgramOf(await checksums.of(manifest, live), live)) changed.push(one);
    }
    return new StoppedWriters(wanted, changed, stoppedIn(inventory));
  }

  private constructor(
    wanted: readonly WantedObject[],
    changed: readonly Changed[],
    listed: readonly string[],
  ) {
    this.#wanted = wanted;
    this.#changed = changed;
    this.stopped = new Set(
      changed.map(({ live }) => titleOf(live)).filter((title) => listed.includes(title)),
    );
  }

  /** @param done the number of the Helm release's finished steps. The next one counts as begun. */
  stopFor({ steps, held }: HelmRelease, done: number): void {
    const hooks = steps.slice(
      0,
      steps.findIndex(({ kind }) => kind === 'objects'),
    );
    const tasksIn = (some: HelmRelease['steps']) =>
      some.flatMap((step) => (step.kind === 'run' && isTask(step.hook.manifest) ? step.hook.manifest : []));
    const tasks = { begun: tasksIn(hooks.slice(0, done + 1)), later: tasksIn(hooks.slice(done + 1)) };
    const objects = this.#wanted.map(({ manifest, live }) => live ?? manifest);
    const findClaim = (key: string) => objects.find((one) => titleOf(one) === `PersistentVolumeClaim ${key}`);
    const isDue = ({ key, isDropped }: Changed) => (isDropped ? done <= hooks.length : held.includes(key));
    for (const { live } of this.#changed.filter(isDue)) {
      const prefix = `Service ${live?.metadata.namespace}/`;
      const services = objects.filter((one) => titleOf(one).startsWith(prefix));
      if (hooksHaveTaken(tasks, live, { findClaim, services })) this.stopped.add(titleOf(live));
    }
  }

  /** Call this after the round's applies. */
  forgetApplied(helmReleases: readonly HelmRelease[], refused: readonly Refusal[]): void {
    const waiting = [...helmReleases.flatMap(({ held }) => held), ...refused.map(({ what }) => what)];
    for (const { key, live, isDropped } of this.#changed)
      if (!isDropped && !waiting.includes(key)) this.stopped.delete(titleOf(live));
  }
}
