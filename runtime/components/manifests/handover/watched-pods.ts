/** Remembers the pods of a trial, also those that are gone, and finds out which of them may have served. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { booleanAt, textEntriesAt } from '../../../kubernetes/api/objects/read-path.ts';
import type { Pod } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { hasFlag, unreadyAnnotation } from '../../../kubernetes/network/service-annotations.ts';
import type { ListContext } from '../apply/manifests-keeper.ts';
import { subjectOf } from '../objects/workloads.ts';
import { isTask } from '../plan/plan-hook.ts';
import { claimsOfPod, isOld, isPlaced, subjectOfPod, uidOf } from './plan-gate.ts';
import type { Handover, ReleaseData } from './record.ts';
import { hasRun, hasShownService, mayHaveServed } from './served.ts';

export class WatchedPods {
  readonly #context: ListContext;
  readonly #gone = new Map<string, Pod>();
  /** The pods that are gone, and whose contacts have been asked for. */
  readonly #judged = new Set<string>();
  #isListening = false;
  #onChange: ((pod: Pod) => void) | null = null;

  constructor(context: ListContext) {
    this.#context = context;
  }

  async watch(onChange: (pod: Pod) => void): Promise<void> {
    const informer = this.#context.informers.of(resources.pods);
    this.#onChange = onChange;
    if (!this.#isListening)
      informer.listen(({ old, next }) => {
        if (this.#onChange === null || this.#context.signal.aborted) return;
        if (old && uidOf(old) !== uidOf(next ?? {}) && isPlaced(old)) this.#gone.set(uidOf(old), old);
        this.#onChange((next ?? old)!);
      });
    this.#isListening = true;
    await informer.synced;
  }

  forget(): void {
    this.#onChange = null;
    this.#gone.clear();
    this.#judged.clear();
  }

  present(): readonly Pod[] {
    return this.#context.informers.of(resources.pods).lister.all();
  }

  all(): readonly Pod[] {
    return [...this.#gone.values(), ...this.present()];
  }

  /**
   * Adds what the pods have done since the last review.
   * @param isFinal whether a decision follows. Otherwise, only the nodes of deleted pods are asked.
   */
  async review(before: ReleaseData, objects: readonly ApiObject[], isFinal: boolean): Promise<ReleaseData> {
    if (before.start === null) return before;
    const { revisions } = before.start;
    const now = this.#context.clock.wallNow();
    const subjects = new Set(objects.map(subjectOf));
    const tasks = new Set(objects.filter(isTask).map(subjectOf));
    let data = before;
    for (const pod of this.all().filter((one) => isPlaced(one) && !this.#judged.has(uidOf(one)))) {
      const subject = subjectOfPod(pod);
      const isGone = this.#gone.has(uidOf(pod));
      const isOn = ({ claim, done }: Handover): boolean =>
        done !== null && !done.earlier.includes(uidOf(pod)) && claimsOfPod(pod).includes(claim);
      const isNew = subjects.has(subject) && !isOld(pod, revisions) && !data.served.includes(subject);
      const isOpen = isNew || data.handovers.some((one) => isOn(one) && one.servedBy === null);
      // An offline node may run the pod without telling.
      const isSilent = isFinal && !isGone && !this.#context.site.isOnline(pod.spec?.nodeName ?? '');
      const hasServed =
        isOpen &&
        !tasks.has(subject) &&
        (hasShownService(pod, now) ||
          (isSilent && isReachableUnready(pod, objects)) ||
          ((isFinal || isGone) &&
            hasRun(pod) &&
            mayHaveServed(
              pod,
              await this.#context.site.contactsOf(pod),
              isReachableUnready(pod, objects),
              now,
            )));
      data = {
        ...data,
        served: isNew && hasServed ? [...data.served, subject] : data.served,
        handovers: data.handovers.map((one) =>
          isOn(one)
            ? {
                ...one,
                hasRun: one.hasRun || hasRun(pod) || hasServed || isSilent,
                servedBy: one.servedBy ?? (hasServed ? subject : null),
              }
            : one,
        ),
      };
      // A stopped release can stay for months, so only the pods of its tasks are kept.
      if (isGone && tasks.has(subject)) this.#judged.add(uidOf(pod));
      else if (isGone) this.#gone.delete(uidOf(pod));
    }
    return data;
  }
}

function isReachableUnready({ metadata, spec }: Pod, objects: readonly ApiObject[]): boolean {
  const selects = (service: ApiObject): boolean =>
    textEntriesAt(service, 'spec', 'selector').every(([name, value]) => metadata?.labels?.[name] === value);
  return (
    spec?.hostNetwork === true ||
    spec?.containers.some(({ ports }) => ports?.some(({ hostPort }) => hostPort)) ||
    objects.some(
      (one) =>
        one.kind === 'Service' &&
        (booleanAt(one, 'spec', 'publishNotReadyAddresses') || hasFlag(one, unreadyAnnotation)) &&
        selects(one),
    )
  );
}
