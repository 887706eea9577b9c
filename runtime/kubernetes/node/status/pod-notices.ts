/** Writes the events that follow from the state of a pod, and not from an action of the node. */
import type { PodEvent, TellEvent } from '../events.ts';
import { annotationProblem } from '../local-copy/start-rule.ts';
import { allContainersOf, newestSandbox, type ObservedPod } from '../plan/observed.ts';
import { isOver } from '../plan/phase.ts';
import { containerStatus } from './container-status.ts';

export class PodNotices {
  readonly #tell: TellEvent;
  /** The messages that applied at the last observation, by the pod's UID. */
  readonly #told = new Map<string, ReadonlySet<string>>();

  constructor(tell: TellEvent) {
    this.#tell = tell;
  }

  /** Writes an event for each state that has begun since the last call. */
  tellNew(seen: ObservedPod): void {
    const uid = seen.pod.metadata?.uid ?? '';
    const events = isOver(seen) ? [] : [...noticesOf(seen)];
    for (const event of events) if (!this.#told.get(uid)?.has(event.message)) this.#tell(seen.pod, event);
    this.#told.set(uid, new Set(events.map(({ message }) => message)));
  }

  forget(uid: string): void {
    this.#told.delete(uid);
  }
}

function* noticesOf(seen: ObservedPod): Generator<PodEvent> {
  const { name, namespace, uid } = seen.pod.metadata ?? {};
  if (newestSandbox(seen)?.isReady === false)
    yield {
      type: 'Normal',
      reason: 'SandboxChanged',
      message: "The pod's sandbox has stopped, and is replaced",
    };
  const problem = annotationProblem(seen.pod);
  if (problem !== null) yield { type: 'Warning', reason: 'InvalidAnnotation', message: problem };
  for (const one of allContainersOf(seen.pod)) {
    const container = one.name;
    const reason = containerStatus(seen, one).state?.waiting?.reason;
    if (reason === 'CrashLoopBackOff') {
      const message = `Back-off restarting failed container ${container} in pod ${name}_${namespace}(${uid})`;
      yield { type: 'Warning', reason: 'BackOff', message, container };
    }
    if (reason === 'ImagePullBackOff')
      yield {
        type: 'Normal',
        reason: 'BackOff',
        message: `Back-off pulling image "${one.image}"`,
        container,
      };
    if ((one.lifecycle?.postStart?.tcpSocket ?? one.lifecycle?.preStop?.tcpSocket) !== undefined) {
      const message = `A hook of the container ${container} does nothing: replace tcpSocket by exec, httpGet or sleep`;
      yield { type: 'Warning', reason: 'UnsupportedHook', message, container };
    }
  }
}
