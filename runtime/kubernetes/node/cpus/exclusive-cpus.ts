/**
 * Gives CPUs to the containers of `plan-cpus.ts`, and keeps all other containers off them. It works from its
 * own file and from the cgroups, so it needs neither the API nor a complete list of pods.
 */
import path from 'node:path';
import * as z from 'zod';
import { readTextIfPresent, writeFileDurably } from '../../../base/files/durable.ts';
import { namesIn } from '../../../base/files/optional-files.ts';
import { defineRecord } from '../../../base/records/record.ts';
import type { Pod } from '../../api/schemas/generated/types/api-core-v1.ts';
import type { NodeContext } from '../context.ts';
import { podsWithFiles } from '../pods/remove-leftovers.ts';
import { Semaphore } from '../pods/semaphore.ts';
import { pickCpus, wantedCpus } from './plan-cpus.ts';
import type { CpuLayout } from './reserved-cpus.ts';

const advice = 'Two pods may get the same CPUs: restart the machine.';
/** By the container's name. */
const podCpusSchema = z.record(z.string(), z.array(z.int()).readonly());
type PodCpus = z.infer<typeof podCpusSchema>;

export const exclusiveCpusRecord = defineRecord({
  title: 'the exclusive CPUs of containers',
  place: { file: 'cpus.json' },
  version: 1,
  schema: z.object({ pods: z.record(z.string(), podCpusSchema) }),
  empty: null,
  whenDamaged: { advice },
});

export interface ExclusiveCpusOptions extends Pick<NodeContext, 'directories' | 'ask' | 'log'> {
  readonly layout: CpuLayout;
  /** Lists the cgroups in /kubepods. Default: those of this machine. */
  readonly listGroups?: () => readonly string[];
}

export class ExclusiveCpus {
  readonly #options: ExclusiveCpusOptions;
  readonly #file: string;
  readonly #turns = new Semaphore(1);
  /** By the pod's UID. */
  #pods: ReadonlyMap<string, PodCpus>;

  constructor(options: ExclusiveCpusOptions) {
    this.#options = options;
    this.#file = path.join(path.dirname(options.directories.pods), 'cpus.json');
    this.#pods = this.#load();
  }

  /** Call it when the pod's cgroup exists, before its sandbox starts. Rejects if too few CPUs are free. */
  prepare({ metadata: { uid = '' } = {}, spec }: Pod): Promise<void> {
    return this.#turns.take(async () => {
      const wanted = wantedCpus(spec);
      if (wanted.size > 0 && !this.#pods.has(uid)) {
        const picked = pickCpus(wanted, this.#options.layout, cpusOf(this.#pods.values()));
        if (picked === null) throw new Error('other pods still hold the CPUs that this pod needs alone');
        this.#save(new Map(this.#pods).set(uid, picked));
      }
      const groups = this.#groups().filter((name) => wanted.size > 0 || name === `pod${uid}`);
      await this.#limit(groups, this.#pods);
    });
  }

  /**
   * Returns the container's `cpuset.cpus`; '' if the cgroup of its pod decides. The kernel takes only those
   * CPUs of the list that the pod's cgroup allows, so the list can stay as it is when other pods come and go.
   */
  cpusetOf(uid: string, container: string): string {
    const ofPod = this.#pods.get(uid);
    if (ofPod === undefined) return '';
    return (Object.hasOwn(ofPod, container) ? ofPod[container]! : this.#without([ofPod])).join(',');
  }

  /** Returns the CPUs of a pod that has ended to all other pods. */
  async release(uid: string): Promise<void> {
    if (!this.#pods.has(uid)) return;
    await this.#turns.take(async () => {
      const others = new Map([...this.#pods].filter(([one]) => one !== uid));
      // Save last, so that a restarted agent repeats the release.
      await this.#limit(this.#groups(), others);
      this.#save(others);
    });
  }

  /** The cgroups of Guaranteed pods. All other pods are below `burstable` and `besteffort`. */
  #groups(): readonly string[] {
    const { listGroups = () => namesIn('/sys/fs/cgroup/kubepods') } = this.#options;
    return listGroups().filter((name) => name.startsWith('pod'));
  }

  async #limit(groups: readonly string[], pods: ReadonlyMap<string, PodCpus>): Promise<void> {
    for (const name of ['burstable', 'besteffort', ...groups]) {
      const ofOthers = [...pods].filter(([uid]) => name !== `pod${uid}`).map(([, cpus]) => cpus);
      const settings = { 'cpuset.cpus': this.#without(ofOthers).join(',') };
      await this.#options.ask({ operation: 'makeCgroup', path: `/kubepods/${name}`, settings });
    }
  }

  #without(pods: readonly PodCpus[]): readonly number[] {
    const taken = cpusOf(pods);
    return this.#options.layout.all.filter((cpu) => !taken.includes(cpu));
  }

  /** Leaves out the pods that are gone, and those whose CPUs are now missing or reserved. */
  #load(): ReadonlyMap<string, PodCpus> {
    const { directories, layout, log } = this.#options;
    const [present, usable] = [podsWithFiles(directories), layout.cores.flat()];
    try {
      const stored = Object.entries(exclusiveCpusRecord.decode(readTextIfPresent(this.#file))?.pods ?? {});
      return new Map(
        stored.filter(
          ([uid, one]) => present.includes(uid) && cpusOf([one]).every((cpu) => usable.includes(cpu)),
        ),
      );
    } catch {
      log.error(`${this.#file} is damaged. ${advice}`);
      return new Map();
    }
  }

  #save(pods: ReadonlyMap<string, PodCpus>): void {
    writeFileDurably(this.#file, exclusiveCpusRecord.encode({ pods: Object.fromEntries(pods) }));
    this.#pods = pods;
  }
}

function cpusOf(pods: Iterable<PodCpus>): readonly number[] {
  return [...pods].flatMap((one) => Object.values(one).flat());
}
