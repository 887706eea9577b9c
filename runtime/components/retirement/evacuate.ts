/**
 * Answers `node.evacuate`. Each round observes the cluster anew, so a repeated request continues where an
 * interrupted one has ended.
 */
import { askAgent, isAdminError } from '../../admin/client.ts';
import type { ValidParams } from '../../admin/methods.ts';
import { type AdminCall, AdminRefusal } from '../../admin/server.ts';
import { pause } from '../../base/clock.ts';
import { isSet, stringAt } from '../../kubernetes/api/objects/read-path.ts';
import type { ApiClient } from '../../kubernetes/client/api-client.ts';
import { refIn, resources } from '../../kubernetes/client/object-ref.ts';
import { leftoverOf } from '../../kubernetes/controllers/volumes/copy-marks.ts';
import type { ComponentContext } from '../component.ts';
import { evacuationAnnotation, isEvacuating } from '../nodes/evacuation-mark.ts';
import { evictTogether } from '../rollout/evict.ts';
import { type EvacuationStep, planEvacuation } from './plan-evacuation.ts';

export interface Evacuation {
  /** The earlier volumes of moved claims, and the copies from before releases. They may stay behind. */
  readonly formerVolumes: readonly string[];
  /** The claims and volumes that stay, each with a full sentence. */
  readonly obstacles: readonly { readonly title: string; readonly reason: string }[];
}

type Services = Pick<ComponentContext, 'members' | 'config' | 'clock'>;
type Caller = Pick<AdminCall, 'signal' | 'emit'>;

const roundMilliseconds = 1_000;
/** A volume whose step has not changed for this long counts as an obstacle. */
const stalledMilliseconds = 900_000;

export async function evacuate(
  services: Services,
  client: ApiClient,
  { node, skipsObstacles }: ValidParams<'node.evacuate'>,
  caller: Caller,
): Promise<Evacuation> {
  const run = new EvacuationRun(services, client, node, caller);
  try {
    while (!(await run.round(skipsObstacles))) {
      await pause(services.clock, roundMilliseconds, caller.signal);
      caller.signal.throwIfAborted();
    }
    return run.result();
  } finally {
    await setMark(client, node, false);
  }
}

class EvacuationRun {
  readonly #services: Services;
  readonly #client: ApiClient;
  readonly #node: string;
  readonly #caller: Caller;
  readonly #formerVolumes = new Set<string>();
  readonly #obstacles = new Map<string, string>();
  #shown = { text: '', sinceMilliseconds: 0 };

  constructor(services: Services, client: ApiClient, node: string, caller: Caller) {
    this.#services = services;
    this.#client = client;
    this.#node = node;
    this.#caller = caller;
  }

  result(): Evacuation {
    const obstacles = [...this.#obstacles].map(([title, reason]) => ({ title, reason }));
    return { formerVolumes: [...this.#formerVolumes], obstacles };
  }

  /** Returns true when nothing more can be done. */
  async round(skipsObstacles: boolean): Promise<boolean> {
    const steps = await this.#plan();
    if (steps === null) return this.#waitForLeader();
    for (const step of steps)
      if (step.kind === 'stuck' && !this.#formerVolumes.has(step.title))
        this.#obstacles.set(step.title, step.reason);
    const open = steps.filter(({ kind, title }) => kind !== 'stuck' && !this.#obstacles.has(title));
    // No application pauses for a removal that will be refused.
    if (this.#obstacles.size > 0 && !skipsObstacles) return true;
    // A move can take other claims of its pod along, so only one step is taken in a round.
    const step = (['move', 'evict', 'wait'] as const).flatMap((kind) =>
      open.filter((one) => one.kind === kind),
    )[0];
    if (step === undefined) return true;
    await setMark(this.#client, this.#node, true);
    if (step.kind === 'move') await this.#move(step);
    else if (step.kind === 'wait') this.#show(step.title, step.text);
    else if (step.kind === 'evict')
      this.#show(
        step.title,
        (await evictTogether(this.#client, step.pods)) ?? `The pods of ${step.title} are moving.`,
      );
    return false;
  }

  /** Returns null during an election. */
  async #plan(): Promise<readonly EvacuationStep[] | null> {
    const [members, cluster] = [this.#services.members.known(), this.#services.members.cluster()];
    if (members === null || cluster === null) return null;
    if (!members.some(({ name, isOnline }) => name === this.#node && isOnline))
      throw new AdminRefusal(
        'notPossible',
        `${this.#node} is offline: switch it on, and repeat the command.`,
      );
    const kinds = ['nodes', 'pods', 'persistentVolumeClaims', 'persistentVolumes'] as const;
    const [nodes = [], pods = [], claims = [], volumes = []] = await Promise.all(
      kinds.map(
        async (kind) => (await this.#client.list<unknown>({ ...resources[kind], namespace: '' })).items,
      ),
    );
    for (const volume of volumes)
      if (leftoverOf(volume) === 'copy') this.#formerVolumes.add(volume.metadata.name ?? '');
    const hasOlderMember = cluster.members.some(({ isOnline, protocol = 2 }) => isOnline && protocol < 2);
    return planEvacuation({ node: this.#node, members, nodes, pods, claims, volumes, hasOlderMember });
  }

  #waitForLeader(): false {
    this.#show('', 'The cluster is electing a leader.');
    if (this.#obstacles.has(''))
      throw new AdminRefusal('unavailable', 'The cluster has no leader: see "trivet status".');
    return false;
  }

  async #move({ title, volume, targets }: Extract<EvacuationStep, { kind: 'move' }>): Promise<void> {
    const reasons = new Set<string>();
    for (const node of targets) {
      const options = { timeoutMilliseconds: 0, onEvent: this.#caller.emit };
      try {
        await askAgent(this.#services.config().admin.socket, 'volumes.move', { claim: title, node }, options);
        this.#formerVolumes.add(volume);
        return;
      } catch (error) {
        if (!isAdminError(error) || error.code !== 'refused') throw error;
        reasons.add(error.message.replace(/^Nothing was changed, because/, 'It cannot move, because'));
      }
    }
    this.#obstacles.set(title, [...reasons].join(' '));
  }

  #show(title: string, text: string): void {
    const now = this.#services.clock.now();
    if (text !== this.#shown.text) {
      this.#shown = { text, sinceMilliseconds: now };
      this.#caller.emit({ text });
    } else if (now - this.#shown.sinceMilliseconds > stalledMilliseconds)
      this.#obstacles.set(title, `Nothing has changed for ${stalledMilliseconds / 60_000} minutes. ${text}`);
  }
}

/** The mark keeps new pods and copies off the machine. A cordon of somebody else stays. */
async function setMark(client: ApiClient, name: string, isWanted: boolean): Promise<void> {
  const ref = refIn(resources.nodes, { name });
  const node = await client.find(ref);
  if (node === null || isEvacuating(node) === isWanted) return;
  const isOwn = isWanted
    ? !isSet(node, 'spec', 'unschedulable')
    : stringAt(node, 'metadata', 'annotations', evacuationAnnotation) === 'cordoned';
  const annotations = { [evacuationAnnotation]: isWanted ? (isOwn ? 'cordoned' : 'true') : null };
  const body = { metadata: { annotations }, ...(isOwn && { spec: { unschedulable: isWanted || null } }) };
  await client.patch(ref, { kind: 'merge', body });
}
