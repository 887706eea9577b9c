/** The true state of a simulated site. The models change it, and the checks compare the agents with it. */
import { EventEmitter } from 'node:events';
import type { AdminMethod, AdminParams, AdminResult } from '../../../../admin/methods.ts';
import { localCall } from '../../../../admin/server.ts';
import type { Running } from '../../../../agent/agent.ts';
import type { NodeServices } from '../../../../components/component.ts';
import { ModelSlots } from '../../../../machine/updates/testing/model-slots.ts';
import type { Journal } from '../history/journal.ts';
import type { Plan } from '../history/plan.ts';
import { sleep } from '../host/time.ts';
import { Disk } from '../world/disk.ts';
import { type Computer, current, Program, type World } from '../world/world.ts';
import { type Holder, noFiles } from './files.ts';
import { Pace } from './pace.ts';
import { imageName, Publisher, type Version } from './publisher.ts';

/** The container engine remembers this of a pod, also through power cuts. */
export interface Run {
  readonly address: string;
  /** The date at which its last container has started; null before the first. */
  startedAt: string | null;
}

export interface Container {
  readonly program: 'web' | 'database' | 'migration' | 'report' | 'bystander';
  readonly version: Version;
  /** On the clock of `Pace`. */
  readonly startedAt: number;
  readonly address: string;
  /** The name and the directory of its volume; null without a claim. */
  readonly volume: string | null;
  readonly directory: string | null;
  /** How far a database or a migration has come with the data. */
  work: 'due' | 'migrating' | 'done' | 'failed';
  /** Whether its node has reported it as ready, so that clients reach it. */
  isServing?: boolean;
  isFrozen?: boolean;
  /** Whether the cluster has given its volume to another machine. */
  isDeposed?: boolean;
  /** Whether its machine enforces a NetworkPolicy, which cuts web servers off from what they need. */
  isBlocked?: boolean;
}

type Contacts = Readonly<Record<'accepted' | 'called' | 'local', Set<string>>>;

export class AgentProgram extends Program {
  /** Null while the agent starts. */
  running: Running | null = null;
  /** Null until the agent runs its components. */
  services: NodeServices | null = null;
}

/** The listeners run in the program that emits the event, so they must not resolve promises. */
interface SiteEvents {
  /** A machine begins a restart that its agent has requested. */
  restart: [Machine];
  /** The same, unless the machine only leaves a system that has failed its own trial. */
  plannedRestart: [Machine];
  /** The operator decides to go on with the data of one machine. */
  recovery: [];
  armed: [Machine, Version];
  /** The running agent has heard the cluster's time from its leader. */
  heardTime: [seconds: number];
}

export class Site extends EventEmitter<SiteEvents> {
  readonly world: World = current().world;
  readonly plan: Plan;
  readonly journal: Journal;
  readonly pace = new Pace(this.world);
  readonly publisher = new Publisher();
  /** Without those that were replaced. */
  readonly machines: Machine[] = [];
  /** They were removed from the cluster, and may run all the same. */
  readonly removed: Machine[] = [];
  /** The pairs of computers between which no packet passes. */
  readonly brokenLinks = new Set<readonly Computer[]>();
  readonly application = {
    /** These count all records and all writes, so that no number is used twice. */
    records: 0,
    changes: 0,
    /** The last acknowledged record, and its time. */
    lastRecord: 0,
    writtenAt: -Infinity,
    /** A rule or a command lets the site give up the records after this one. */
    keptRecord: Infinity,
    /** The newest version whose database has acknowledged a record. */
    newestWriter: 1,
    /** The newest version whose migration has written through the network. */
    remoteSchema: 1,
    /** The last start of the CronJob. */
    reportedAt: -Infinity,
  };
  /** The data of an application without a claim. */
  readonly outsideDatabase: Holder = { files: noFiles };
  /** The versions whose web server has been ready. */
  readonly served = new Set<Version>();
  /** The last version during whose trial the bystander has broken, and the end of that outage by `Pace`. */
  readonly bystander = { version: '1', brokenUntil: 0 };
  /** The number and the last time of all starts, ends and changes of the network. */
  readonly disturbances = { count: 0, lastAt: 0 };
  /** No machine has power until this time. */
  darkUntil = 0;

  constructor(plan: Plan, journal: Journal) {
    super();
    this.plan = plan;
    this.journal = journal;
  }

  everyMachine(): readonly Machine[] {
    return [...this.machines, ...this.removed];
  }

  /** @param seconds how long the site may need to react */
  disturb(seconds: number): void {
    this.disturbances.count += 1;
    this.disturbances.lastAt = this.world.now;
    this.pace.slowDown(seconds);
  }

  /** Sleeps on while the site is dark, so that months cost no events. */
  async sleep(seconds: number): Promise<void> {
    await sleep(seconds * 1000);
    while (this.world.now < this.darkUntil) await sleep(this.darkUntil - this.world.now + seconds * 1000);
  }

  /** Repeats a task until the running program ends. */
  async every(seconds: number, task: () => unknown): Promise<never> {
    for (;;) {
      await this.sleep(seconds);
      await task();
    }
  }
}

export class Machine implements Computer {
  readonly site: Site;
  readonly world: World;
  readonly name: string;
  readonly address: string;
  readonly isWitness: boolean;
  readonly disk = new Disk(() => this.world.now);
  readonly slots = new ModelSlots({ ...imageName, version: '1' });
  /** By the UIDs of their pods. They outlast the agent, but not the kernel. */
  readonly containers = new Map<string, Container>();
  /** By the UIDs of their pods. */
  readonly runs = new Map<string, Run>();
  /** The version that has started last. */
  version: Version;
  kernel: Program | null = null;
  agent: AgentProgram | null = null;
  isShuttingDown = false;
  /** The number of faults that keep the power off. */
  powerCuts = 0;
  /** Null while it has power. */
  offSince: number | null = null;
  /** The number of faults that keep the agent from starting. */
  agentOutages = 0;
  clockErrorMilliseconds = 0;

  /** Adds a machine from the shelf to the site. It is still off. */
  constructor(site: Site, isWitness = false) {
    const { computers } = site.world;
    this.site = site;
    this.world = site.world;
    this.name = `n${computers.size}`;
    this.address = addressOf(computers.size);
    this.isWitness = isWitness;
    this.version = site.publisher.version('1');
    computers.set(this.address, this);
    site.machines.push(this);
  }

  reaches(other: Computer): boolean {
    for (const pair of this.site.brokenLinks) if (pair.includes(this) && pair.includes(other)) return false;
    return this.version.kind !== 'breaks the network';
  }

  /** The sets of the rules that record contacts; undefined while the kernel has no such rules. */
  contacts(): Contacts | undefined {
    return this.kernel?.states.get('contacts') as Contacts | undefined;
  }

  /** Sends a command to the agent, as from the machine's console. */
  async ask<Method extends AdminMethod>(
    method: Method,
    params: AdminParams<Method>,
  ): Promise<AdminResult<Method>> {
    const running = this.agent?.running;
    if (!this.agent || !running) throw new Error(`${this.name} has no agent`);
    return (await this.agent.call(() =>
      running.answer(localCall(method, { ...params })),
    )) as AdminResult<Method>;
  }
}

export const addressOf = (number: number): string => `192.0.2.${number}`;

/** The machine of the running program. */
export const thisMachine = (): Machine => current().computer as Machine;
