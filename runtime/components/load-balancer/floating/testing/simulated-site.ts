/** Runs `decide` on three nodes in virtual time, with models of the helper, the link and the datastore. */
import type { Random } from '../../../../raft/testing/seeded-random.ts';
import { claimantOf } from '../claim.ts';
import { type Decision, decide, initialState, type Observed, type Report } from '../decide.ts';
import { announceMilliseconds, type Timing } from '../timing.ts';

const stepMilliseconds = 25;
type Stored = { readonly owner: SimulatedNode; readonly revision: number; endsAt: number } | null;

export class SimulatedNode {
  /** Nodes hear each other's ARP if they are on the same segment. */
  segment = 0;
  reachesPeers = true;
  isOn = true;
  canServe = true;
  nextTickAt = 0;
  agent = newAgent();
  helper = newHelper();

  restartAgent(): void {
    this.agent = newAgent();
  }

  cutPower(): void {
    Object.assign(this, { isOn: false, agent: newAgent(), helper: newHelper() });
  }
}

function newAgent() {
  const unknown = { report: null as Report | null, seen: null as Stored };
  return { ...unknown, state: initialState, unreadTicks: Number.POSITIVE_INFINITY };
}

function newHelper() {
  const heard: { mac?: string; holder?: string; candidate?: string } = {};
  return { heard, isHeld: false, action: 'listen', claim: '', announceAt: 0, permitEndsAt: 0 };
}

export class SimulatedSite {
  readonly nodes = [0, 1, 2].map(() => new SimulatedNode());
  now = 0;
  electionEndsAt = 0;
  hasStranger = false;
  takes = 0;
  stored: Stored = null;
  revision = 0;
  readonly #timing: Timing;
  readonly #random: Random;
  readonly #claimants;
  /** Packets and writes take one step, so they can cross. */
  #underWay: (() => void)[] = [];

  constructor(timing: Timing, random: Random) {
    this.#timing = timing;
    this.#random = random;
    this.#claimants = new Map(this.nodes.map((node) => [node, claimantOf('site', String(random()), '')]));
  }

  holders(): readonly SimulatedNode[] {
    return this.nodes.filter(({ helper }) => helper.isHeld);
  }

  run(milliseconds: number, afterStep = (): void => {}): void {
    for (const end = this.now + milliseconds; this.now < end; this.now += stepMilliseconds) {
      for (const arrive of this.#underWay.splice(0)) arrive();
      // A new leader starts the time of each lease again.
      if (!this.nodes.some((node) => this.#hasQuorum(node))) this.#renew();
      if (this.stored !== null && this.stored.endsAt < this.now) this.stored = null;
      for (const node of this.nodes) {
        if (node.isOn && this.now >= node.nextTickAt) this.#tick(node);
        const { helper } = node;
        helper.isHeld &&= this.now < helper.permitEndsAt;
        if (!helper.isHeld || this.now < helper.announceAt) continue;
        helper.announceAt = this.now + announceMilliseconds;
        this.#send(node, 'holder');
      }
      afterStep();
    }
  }

  #hasQuorum(node: SimulatedNode): boolean {
    const connected = this.nodes.filter(({ isOn, reachesPeers }) => isOn && reachesPeers);
    return this.now >= this.electionEndsAt && connected.length >= 2 && connected.includes(node);
  }

  #renew(): void {
    if (this.stored !== null) this.stored.endsAt = this.now + this.#timing.leaseSeconds * 1000;
  }

  #tick(node: SimulatedNode): void {
    const { agent } = node;
    node.nextTickAt = this.now + this.#timing.tickMilliseconds + (this.#random() - 0.8) * stepMilliseconds;
    agent.unreadTicks += 1;
    const observed: Observed = {
      claimant: this.#claimants.get(node)!,
      canServe: node.canServe,
      report: agent.report,
      hasQuorum: agent.unreadTicks < 4 + this.#timing.patienceTicks,
      lease: agent.seen && { ...agent.seen, owner: agent.seen.owner === node ? 'self' : 'other' },
    };
    const decision = decide(agent.state, observed, this.#timing);
    agent.state = decision.state;
    agent.report = this.#obey(node, decision);
    if (!this.#hasQuorum(node) || (decision.lease === null && agent.unreadTicks < 4)) return;
    this.#underWay.push(() => {
      if (decision.lease !== null && agent.seen === this.stored) {
        this.revision += 1;
        this.stored =
          decision.lease === 'release' ? null : { owner: node, revision: this.revision, endsAt: 0 };
      }
      if (this.stored?.owner === node) this.#renew();
      Object.assign(agent, { seen: this.stored, unreadTicks: 0 });
    });
  }

  #obey(node: SimulatedNode, { action, claim }: Decision): Report {
    const { helper } = node;
    const { heard } = helper;
    const takes = action === 'take' && helper.action === 'probe' && Object.keys(heard).length === 0;
    if (takes) this.takes += 1;
    if (claim !== helper.claim) helper.announceAt = 0;
    helper.isHeld = takes || (helper.isHeld && action === 'keep');
    Object.assign(helper, {
      action,
      claim,
      heard: {},
      permitEndsAt: this.now + this.#timing.permitSeconds * 1000,
    });
    if (action === 'probe') this.#send(node, 'candidate');
    return { ...heard, isHeld: helper.isHeld };
  }

  #send(sender: SimulatedNode, kind: 'holder' | 'candidate'): void {
    const { claim } = sender.helper;
    const others = this.nodes.filter(
      (node) => node !== sender && node.isOn && node.segment === sender.segment,
    );
    this.#underWay.push(() => {
      if (kind === 'candidate' && (this.hasStranger || others.some(({ helper }) => helper.isHeld)))
        sender.helper.heard.mac = 'other';
      for (const { helper } of others) {
        if (kind === 'holder') helper.heard.mac = 'other';
        if (claim > (helper.heard[kind] ?? '')) helper.heard[kind] = claim;
        if (claim > helper.claim) helper.isHeld = false;
        else if (kind === 'holder') helper.announceAt = 0;
      }
    });
  }
}
