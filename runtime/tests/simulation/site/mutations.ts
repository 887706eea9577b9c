/**
 * Faults that the simulated site must find. The first eight were in released or finished code. Each names
 * only the parts that a history needs. The seed still chooses every moment, machine and duration.
 */
import type { Mutation } from '../mutations.ts';
import { planHistory } from './history/choose-plan.ts';
import type { Plan } from './history/plan.ts';

interface SiteFault {
  readonly name: string;
  /** Without it, the fault must be found with any seeds. */
  readonly needs?: (plan: Plan) => boolean;
  readonly changes: readonly (readonly [fileInRuntime: string, find: string, replace: string])[];
}

const losesMembers = ({ hasApplication, machines, faults }: Plan): boolean =>
  !hasApplication && machines >= 3 && faults.includes('powerCut');
const stepsClocks = ({ hasCronJob, faults, versions }: Plan): boolean =>
  hasCronJob && faults.includes('clockStep') && versions.length === 0;
const interruptsRestarts = ({ machines, hasWitness, restartRisk, faultCount }: Plan): boolean =>
  machines === 3 && !hasWitness && restartRisk >= 0.5 && faultCount === 0;

const disturbsGoodVersion = ({ hazard, versions, faults }: Plan): boolean =>
  hazard === 'bystander' && versions.join() === 'good' && !faults.includes('withdrawal');

const siteFaults: readonly SiteFault[] = [
  {
    name: 'a machine that returns late with a bad version is not judged',
    needs: (plan) => interruptsRestarts(plan) && plan.versions.join() === 'fails on two machines',
    changes: [
      [
        'components/rollout/late-machines.ts',
        "return isOutdated ? 'unknown'",
        "return updated.length > 0 ? 'unknown'",
      ],
      [
        'components/rollout/plan-settle.ts',
        'if (own.isWitness) return',
        "if (own.isWitness || before === 'unknown') return",
      ],
    ],
  },
  {
    name: 'an uploaded version is forgotten while a machine is off',
    needs: (plan) =>
      interruptsRestarts(plan) && plan.versions.join() === 'good' && plan.delivery === 'upload',
    changes: [['components/rollout/plan-rollout.ts', 'offered: absent || awaited ||', 'offered: absent ||']],
  },
  {
    name: 'the clock counts from the moment when a node notices a stored time',
    needs: losesMembers,
    changes: [
      [
        'cluster/cluster-clock.ts',
        '  now(): number {',
        `now(): number {
          const stored = Math.max(readClock(this.#options.view()), this.#heard);
          if (stored !== this.stored) [this.stored, this.storedAt] = [stored, monotonicNow()];
          return stored + Math.floor((monotonicNow() - this.storedAt) / 1000);
        }
        unused(): number {`,
      ],
    ],
  },
  {
    name: 'a node adds its old correction to a clock that was set',
    needs: (plan) => stepsClocks(plan) && plan.machines >= 3,
    changes: [
      [
        'cluster/agreed-time.ts',
        'correctionOf(Math.round(told.agreed + elapsedMilliseconds), own)',
        'correctionOf(told.agreed, told.own)',
      ],
    ],
  },
  {
    name: 'a voter renews its expired certificate by its own clock',
    needs: (plan) => losesMembers(plan) && plan.certificateHours < 1,
    changes: [['cluster/certificates/renewer.ts', 'this.#maySign() && refusing === null', 'this.#maySign()']],
  },
  {
    name: 'a leader that has restarted sets the clock back',
    needs: ({ hasApplication, faults, certificateHours }) =>
      !hasApplication && faults.includes('crash') && certificateHours > 24,
    changes: [['cluster/leader-duties.ts', 'this.#context.clock.catchUp(report.clock)', 'void 0']],
  },
  {
    name: 'a CronJob that has recorded a future date stays stopped',
    needs: stepsClocks,
    changes: [
      ['kubernetes/controllers/cron-jobs/plan-cron-job.ts', 'if (hasWrongRecord(observed))', 'if (false)'],
    ],
  },
  {
    name: 'a slow release is undone at the moment when its start ends',
    needs: ({ versions, claim, machines }) =>
      versions.join() === 'starts slowly' && claim !== null && machines === 1,
    changes: [['components/manifests/trial/plan-trial.ts', 'readySeconds = 120', 'readySeconds = 0']],
  },
  {
    name: 'no standby replaces a lost voter',
    needs: (plan) => losesMembers(plan) && plan.machines > 3,
    changes: [['datastore/roles/plan-roles.ts', 'lost.length + emptied', 'emptied']],
  },
  {
    name: 'the log is not synced',
    needs: ({ hasApplication, faults, machines }) =>
      !hasApplication && faults.includes('blackout') && machines === 2,
    changes: [['datastore/log/files.ts', ' | constants.O_DSYNC', '']],
  },
  {
    name: 'a small file replaces its predecessor before it is synced',
    needs: ({ hasApplication, faults }) => !hasApplication && faults.includes('blackout'),
    changes: [['base/files/durable.ts', 'bytes, written);\n    fsyncSync(handle);', 'bytes, written);']],
  },
  {
    name: 'a release passes although its pods crash',
    needs: ({ versions }) => versions[0] === 'crashes the application',
    changes: [
      ['components/manifests/trial/plan-trial.ts', 'healthy = findings.length === 0', 'healthy = true'],
    ],
  },
  {
    name: 'machines keep a version whose release was undone',
    needs: ({ versions }) => versions.join() === 'crashes the application',
    changes: [
      [
        'components/rollout/plan-return.ts',
        '|| !isUndone(observation, system)) return [];',
        '|| true) return [];',
      ],
    ],
  },
  {
    name: 'a release is undone after its migration',
    needs: ({ versions, claim }) => versions[0] === 'migrates and crashes' && claim !== null,
    changes: [['components/manifests/trial/outcomes.ts', 'return force ? null', 'return true ? null']],
  },
  {
    name: 'a version without an agent is tried for ever',
    needs: ({ versions, machines }) => versions.join() === 'has no agent' && machines === 1,
    changes: [
      [
        'components/rollout/plan-fallback.ts',
        "return fail(state, { kind: 'fellBack', node, version, reason });",
        'return endTurn(state, reason);',
      ],
    ],
  },
  {
    name: 'a pause is ignored',
    needs: ({ faults, faultCount, machines }) => faults.includes('pause') && faultCount > 2 && machines >= 3,
    changes: [['components/rollout/requests.ts', 'paused: true', 'paused: false']],
  },
  {
    name: 'the arbiter lets a writer go on alone without marking the other copy',
    needs: ({ claim, versions, faults, faultCount, machines }) =>
      claim === 'replicated' &&
      machines >= 3 &&
      versions.length === 0 &&
      faults.includes('powerCut') &&
      faultCount > 2,
    changes: [['components/storage/arbiter.ts', "return peer?.state === 'current' ?", 'return false ?']],
  },
  {
    name: 'a renamed database starts beside its predecessor',
    needs: ({ renames, versions }) => renames && versions[0] === 'good',
    changes: [['components/manifests/plan/order-writers.ts', 'losers.get(claim) ?? []', '[]']],
  },
  {
    name: 'one refused object keeps an undo from deleting a policy',
    needs: ({ hazard, versions }) => hazard === 'definition' && versions.length === 1,
    changes: [
      [
        'components/manifests/apply/manifests-keeper.ts',
        "if (mode === 'restored') return !(lacksIngress",
        'if (false) return !(lacksIngress',
      ],
    ],
  },
  {
    name: 'an undo is called complete although the page is still blocked',
    needs: ({ hazard, versions }) => hazard === 'definition' && versions.length === 1,
    changes: [
      [
        'components/manifests/apply/manifests-keeper.ts',
        "if (mode === 'restored') return !(lacksIngress",
        'if (false) return !(lacksIngress',
      ],
      ['components/manifests/rollback/judge-undo.ts', 'findings.slice(0, maxNamed)', 'findings.slice(0, 0)'],
    ],
  },
  {
    name: 'a site that is just starting passes a release that never works',
    needs: ({ versions, machines }) => versions[0] === 'never gets ready' && machines === 1,
    changes: [
      [
        'components/manifests/trial/plan-trial.ts',
        'if (baseline === null) return',
        'if (unproven === null) return',
      ],
      ['components/manifests/trial/assess-release.ts', 'facts.changed.includes(subject) &&', 'false &&'],
    ],
  },
  {
    name: 'a bystander condemns a good release',
    needs: disturbsGoodVersion,
    changes: [
      ['components/manifests/trial/plan-trial.ts', 'maxBystanderExcuses = 2', 'maxBystanderExcuses = 0'],
    ],
  },
  {
    name: 'a bystander condemns a good image',
    needs: disturbsGoodVersion,
    changes: [['components/rollout/second-round.ts', 'return workloads.length > 0 &&', 'return false &&']],
  },
  {
    name: 'the rollout restarts a machine although that costs the quorum',
    changes: [['components/rollout/observation.ts', 'remaining <= voters.length / 2', 'false']],
  },
  {
    name: 'a release forgets the migration of its unproven predecessor',
    changes: [['components/manifests/trial/outcomes.ts', 'before?.barrier ?? (own || null)', 'own || null']],
  },
  {
    name: 'a rollback with data switches no volume',
    changes: [['components/backup/snapshots/release-snapshots.ts', 'objects.length === 0 ||', 'true ||']],
  },
  {
    name: 'a removed node is not recorded as refused',
    changes: [
      [
        'cluster/members/removal.ts',
        "{ operation: 'put', key: removedKey(id), value: encodeRemoved(removed) },",
        '',
      ],
    ],
  },
  {
    name: 'a deposed writer keeps its generation',
    changes: [['components/storage/arbiter.ts', ', generation: record.generation + 1 }', ' }']],
  },
  {
    name: 'the controllers create a second writer',
    changes: [
      ['kubernetes/controllers/writers/writer-gate.ts', 'if (writtenClaims(pod).length === 0)', 'if (true)'],
      [
        'kubernetes/controllers/writers/one-writer.ts',
        "stringAt(workload, 'kind') === 'Deployment'",
        'false',
      ],
    ],
  },
  {
    name: 'a trial does not guard the data',
    changes: [
      ['components/manifests/trial/trial-site.ts', 'hasDirectCopies(await services.status())', 'false'],
    ],
  },
];

export const mutations: readonly Mutation[] = siteFaults.map(({ name, needs, changes }, index) => ({
  fault: index + 1,
  name,
  patches: changes.map(([file, find, replace]) => ({ file: `runtime/${file}`, find, replace })),
  suits: (seed) => needs?.(planHistory(seed)) ?? true,
  simulation: true,
  test: null,
}));
