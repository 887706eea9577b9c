/**
 * A pod whose containers only exist in memory. It carries out the actions of a plan as the container engine
 * would, so that tests can follow a pod through its life within milliseconds.
 */
import type { PodSpec, PodStatus } from '../../api/schemas/generated/types/api-core-v1.ts';
import { restartAnnotation, stoppedLabel } from '../../api/service-commands.ts';
import { checkStates } from '../../apiserver/kinds/core/pods/check-pod-status.ts';
import type {
  ObservedContainer,
  ObservedPod,
  ObservedSandbox,
  PodEnd,
  ProbeResults,
  StartHookState,
} from '../plan/observed.ts';
import { planPod } from '../plan/plan-pod.ts';
import { podStatus } from '../status/pod-status.ts';

const startOfTime = Date.UTC(2026, 0, 1);
const maxRounds = 100;

export class SimulatedPod {
  #spec: PodSpec;
  #annotations: Readonly<Record<string, string>> | undefined;
  readonly #sandboxes = new Map<string, ObservedSandbox>();
  readonly #containers = new Map<string, ObservedContainer>();
  readonly probes = new Map<string, ProbeResults>();
  readonly startHooks = new Map<string, StartHookState>();
  end: PodEnd | null = null;
  isStopped = false;
  /** The exit code of containers that the node ends. */
  exitCodeOnTerm = 143;
  #hasFiles = false;
  #hasVolumes = false;
  #nowMilliseconds = startOfTime;
  #deletedAt: string | undefined;
  status: PodStatus = { phase: 'Pending' };
  /** The actions that were carried out, for example `start web` or `end web`. */
  readonly history: string[] = [];
  /** Whether the pod was removed from the API. */
  isGone = false;

  constructor(spec: PodSpec, annotations?: Readonly<Record<string, string>>) {
    this.#spec = spec;
    this.#annotations = annotations;
  }

  get seen(): ObservedPod {
    const containers = [...this.#containers.values()].map((one) =>
      one.state === 'exited' ? { ...one, endedForMilliseconds: this.#nowMilliseconds - one.finishedMs } : one,
    );
    return {
      pod: {
        metadata: {
          name: 'p',
          namespace: 'd',
          uid: 'u',
          annotations: this.#annotations,
          ...(this.isStopped && { labels: { [stoppedLabel]: 'true' } }),
          deletionTimestamp: this.#deletedAt,
        },
        spec: this.#spec,
        status: this.status,
      },
      sandboxes: [...this.#sandboxes.values()],
      containers,
      hasFiles: this.#hasFiles,
      hasVolumes: this.#hasVolumes,
      probes: this.probes,
      startHooks: this.startHooks,
      problems: new Map(),
      refreshInMilliseconds: null,
      end: this.end,
      deadlineInMilliseconds: null,
    };
  }

  /**
   * Plans and acts until nothing is left to do. Returns the milliseconds until the pod must be planned again;
   * null if the next plan is needed only after a change.
   */
  settle(): number | null {
    for (let round = 0; round < maxRounds; round += 1) {
      const before = this.status;
      this.status = podStatus(this.seen, {
        hostAddresses: ['192.0.2.1'],
        now: new Date(this.#nowMilliseconds).toISOString(),
      });
      const [refusal] = checkStates(this.status, before, {
        restartPolicy: 'Always',
        containers: [],
        ...this.seen.pod.spec,
      });
      if (refusal !== undefined) throw new Error(`the API refuses the status: ${JSON.stringify(refusal)}`);
      const { actions, againInMilliseconds } = planPod(this.seen);
      if (actions.length === 0 || this.isGone) return againInMilliseconds;
      for (const action of actions) this.#act(action);
    }
    throw new Error(`the pod never settles: ${this.history.slice(-6).join(', ')}`);
  }

  wait(milliseconds: number): void {
    this.#nowMilliseconds += milliseconds;
  }

  exit(name: string, exitCode: number, mustRestart = false): void {
    const run = [...this.#containers.values()].findLast(
      (one) => one.name === name && one.state === 'running',
    );
    if (run === undefined) throw new Error(`${name} does not run`);
    this.#containers.set(run.id, {
      ...run,
      state: 'exited',
      exitCode,
      mustRestart,
      finishedMs: this.#nowMilliseconds,
      ranMilliseconds: this.#nowMilliseconds - run.startedMs,
    });
  }

  /** Returns the ID of the container's last run. */
  idOf(name: string): string {
    return [...this.#containers.values()].findLast((one) => one.name === name)?.id ?? '';
  }

  change(spec: Partial<PodSpec>): void {
    this.#spec = { ...this.#spec, ...spec };
  }

  /** As `trivet restart` and the observer do together. */
  askToRestart(): void {
    this.#annotations = { ...this.#annotations, [restartAnnotation]: [...this.#containers.keys()].join(',') };
    for (const one of this.#containers.values())
      this.#containers.set(one.id, { ...one, isSuperseded: true, mustRestart: one.state === 'exited' });
  }

  delete(): void {
    this.#deletedAt = new Date(this.#nowMilliseconds).toISOString();
  }

  /** Changes the containers and sandboxes to the state that containerd reports after a power failure. */
  losePower(): void {
    for (const one of this.#containers.values()) {
      if (one.state === 'running')
        this.#containers.set(one.id, {
          ...one,
          state: 'exited',
          exitCode: 255,
          reason: 'Unknown',
          finishedMs: this.#nowMilliseconds,
        });
    }
    for (const one of this.#sandboxes.values())
      this.#sandboxes.set(one.id, { ...one, isReady: false, addresses: [] });
  }

  #act(action: ReturnType<typeof planPod>['actions'][number]): void {
    switch (action.kind) {
      case 'startSandbox': {
        const id = `s${action.attempt}`;
        this.#sandboxes.set(id, { id, attempt: action.attempt, isReady: true, addresses: ['10.42.0.2'] });
        this.#hasFiles = true;
        this.#hasVolumes = true;
        this.history.push(`sandbox ${action.attempt}`);
        return;
      }
      case 'stopSandbox': {
        const old = this.#sandboxes.get(action.sandboxId) as ObservedSandbox;
        this.#sandboxes.set(old.id, { ...old, isReady: false });
        this.history.push('stop sandbox');
        return;
      }
      case 'removeSandbox':
        this.#sandboxes.delete(action.sandboxId);
        for (const one of this.#containers.values())
          if (one.sandboxId === action.sandboxId) this.#containers.delete(one.id);
        return;
      case 'startContainer': {
        const { container, sandboxId, restarts, shortRuns } = action;
        const id = `${container.name}-${restarts}`;
        this.#containers.set(id, {
          id,
          name: container.name,
          sandboxId,
          restarts,
          shortRuns,
          state: 'running',
          exitCode: 0,
          reason: '',
          message: '',
          startedMs: this.#nowMilliseconds,
          finishedMs: 0,
          ranMilliseconds: 0,
          endedForMilliseconds: 0,
          image: container.image ?? '',
          imageId: 'sha256:1',
          wantedImage: container.image ?? '',
        });
        if (container.lifecycle?.postStart !== undefined) this.startHooks.set(id, 'running');
        this.history.push(`start ${container.name}`);
        return;
      }
      case 'endContainer':
        this.exit(action.name, this.exitCodeOnTerm, action.mustRestart);
        this.history.push(`end ${action.name}`);
        return;
      case 'removeLayer':
      case 'removeContainer':
        this.#containers.delete(action.containerId);
        return;
      case 'refreshVolumes':
        return;
      case 'removeVolumes':
        this.#hasVolumes = false;
        return;
      case 'removeFiles':
        this.#hasFiles = false;
        this.history.push('remove files');
        return;
      case 'removeObject':
        this.isGone = true;
    }
  }
}
