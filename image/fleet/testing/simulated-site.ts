/** A site of three simulated machines. The real planner updates them, and the real code seals the report. */
import { problemOf } from '../../../runtime/base/problems/problem.ts';
import type { Labels } from '../../../runtime/components/fleet/declaration.ts';
import type { Report } from '../../../runtime/components/fleet/format/report.ts';
import { healthyReport, makeSite } from '../../../runtime/components/fleet/testing/reports.ts';
import type { SystemFacts } from '../../../runtime/components/nodes/system-facts.ts';
import { planRollout } from '../../../runtime/components/rollout/plan-rollout.ts';
import { firstState } from '../../../runtime/components/rollout/state.ts';
import type { ChannelIndex } from '../../../runtime/machine/updates/source/channel-index.ts';

export const firstSystem: SystemFacts = {
  name: 'kitchen',
  architecture: 'x86_64',
  target: 'cloud',
  version: '1.0',
  state: 'good',
  other: null,
  problem: null,
  holds: null,
  source: null,
};

export class SimulatedSite {
  readonly name: string;
  readonly keys: ReturnType<typeof makeSite>;
  /** Whether a new version fails its trial here. */
  fallsBack = false;
  /** The application is down while the site runs this version. */
  downOn: string | null = null;
  #state = firstState;
  readonly #machines = ['node-1', 'node-2', 'node-3'].map((name) => ({
    name,
    isOnline: true,
    role: 'voter' as const,
    isLeader: name === 'node-1',
    isCordoned: false,
    system: firstSystem,
  }));

  constructor(name: string, labels: Labels) {
    this.name = name;
    this.keys = makeSite(name, labels);
  }

  /** The version of the leader, which is updated last. */
  get version(): string {
    return this.#machines[0]!.system.version;
  }

  get hasFallenBack(): boolean {
    return this.#state.failures.length > 0;
  }

  /** Carries out the planner's steps until it has none left. */
  update(index: ChannelIndex): void {
    for (;;) {
      const { state } = planRollout({
        state: this.#state,
        index,
        clusterId: this.report().clusterId,
        site: this.keys.entry,
        machines: this.#machines,
        isHighlyAvailable: true,
        closedWindow: null,
        hasWindows: false,
        phaseMilliseconds: 0,
        health: [],
        verdicts: [],
        podsLeft: 0,
        refusal: null,
        rules: { drainMilliseconds: 0, isStrict: false, settleMilliseconds: 0 },
      });
      if (state === this.#state) return;
      this.#state = state;
      if (state.turn === null) continue;
      const { node, phase, version } = state.turn;
      const machine = this.#machines.find(({ name }) => name === node)!;
      const booted = this.fallsBack ? { other: { version, state: 'failed' } } : { version, other: null };
      if (phase === 'install') machine.system = { ...machine.system, other: { version, state: 'trial' } };
      if (phase === 'restart') machine.system = { ...machine.system, ...booted };
    }
  }

  report(): Report {
    const { failures, skipped, pin, paused } = this.#state;
    const disk = { sizeBytes: 32e9, freeBytes: 24e9 };
    return healthyReport(this.name, {
      labels: this.keys.entry.labels,
      releases: [{ origin: `kitchen ${this.version}`, outcome: 'passed' }],
      problems:
        this.downOn === this.version
          ? [problemOf('ApplicationDown', 'Deployment shop/till', 'The till is down.')]
          : [],
      machines: this.#machines.map((machine) => ({
        ...machine,
        id: machine.name,
        version: machine.system.version,
        disk,
      })),
      updates: { channel: 'stable', text: '', failures, skipped, pin, paused },
    });
  }
}
