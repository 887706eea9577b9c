/** Observes the claims that await their class for `plan-class.ts`, and stores its choices. */
import { awaitsClass, choiceAnnotation } from '../../../kubernetes/api/objects/class-marks.ts';
import type { ApiObject, ClaimObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { StorageClass } from '../../../kubernetes/api/schemas/generated/types/api-storage-v1.ts';
import { defaultClassFor } from '../../../kubernetes/apiserver/admission/default-classes.ts';
import type { ApiClient } from '../../../kubernetes/client/api-client.ts';
import type { ControllerContext } from '../../../kubernetes/client/controller-context.ts';
import { Durations } from '../../../kubernetes/client/machinery/durations.ts';
import { controllerOf } from '../../../kubernetes/client/machinery/ownership.ts';
import { defineResource, keyOf, resources } from '../../../kubernetes/client/object-ref.ts';
import type { Member } from '../../../kubernetes/controllers/nodes/watch-nodes.ts';
import { cloneSourceOf } from '../../../kubernetes/controllers/volumes/copy-marks.ts';
import { claimSpecOf, reaches, volumesFor } from '../../../kubernetes/controllers/volumes/find-volume.ts';
import { withAnnotations } from '../../../kubernetes/controllers/volumes/local-state.ts';
import {
  replicatedClass,
  replicatedProvisioner,
} from '../../../kubernetes/controllers/volumes/replicated-class.ts';
import { factsIn } from '../../nodes/system-facts.ts';
import { requestedBytesOf, whyRefused } from '../leader/plan-claim.ts';
import { claimKeys, StorageView } from '../leader/site.ts';
import { maxVolumes } from '../volume-object.ts';
import { type Candidate, type ObservedChoice, planClass } from './plan-class.ts';

export interface ChoiceOptions {
  readonly client: ApiClient;
  /** Null while no leader answers. */
  readonly members: () => readonly Member[] | null;
  /** `isEnabled` is undefined if nobody has enabled or disabled the addon. */
  readonly settings: () => { readonly expect: number; readonly isEnabled: boolean | undefined };
  readonly enableAddon: () => Promise<unknown>;
}

/** A site that lacks machines after this time has been made smaller. */
const formingMilliseconds = 3_600_000;

/** These operators create pods without a StatefulSet. A label of each claim names its custom object. */
const operators = [
  {
    label: 'cnpg.io/cluster',
    of: defineResource<Replicating>('postgresql.cnpg.io', 'v1', 'clusters'),
    field: 'instances',
  },
  {
    label: 'strimzi.io/pool-name',
    of: defineResource<Replicating>('kafka.strimzi.io', 'v1beta2', 'kafkanodepools'),
    field: 'replicas',
  },
] as const;

export class ClassChooser {
  readonly #context: ControllerContext;
  readonly #options: ChoiceOptions;
  readonly #durations: Durations;
  readonly #informers;
  /** The resource version of the last claim that was written. */
  #written = '0';

  constructor(context: ControllerContext, options: ChoiceOptions) {
    const { informers, clock } = context;
    this.#context = context;
    this.#options = options;
    this.#durations = new Durations(clock.now);
    this.#informers = {
      volumes: informers.of(resources.persistentVolumes),
      claims: informers.of(resources.persistentVolumeClaims),
      classes: informers.of(resources.storageClasses),
      nodes: informers.of(resources.nodes),
      pods: informers.of(resources.pods),
    };
  }

  async round(): Promise<void> {
    const { claims, volumes, nodes, pods } = this.#informers;
    await Promise.all(Object.values(this.#informers).map(({ synced }) => synced));
    const [members, all] = [this.#options.members(), claims.lister.all()];
    if (members === null || !claims.hasReached(this.#written)) return;
    const waiting = all
      .filter(awaitsClass)
      .map((claim) => ({ claim, waited: this.#durations.of(claim.metadata.uid ?? '') }));
    this.#durations.endRound();
    if (waiting.length === 0) return;
    const site = new StorageView({
      members,
      nodes: nodes.lister.all(),
      pods: pods.lister.all(),
      volumes: volumes.lister.all(),
    });
    // These claims will take room, which the offers still count as free.
    const coming = all.filter(
      (one) =>
        claimSpecOf(one).storageClassName === 'replicated' &&
        !claimSpecOf(one).volumeName &&
        site.volumeOf(keyOf(one)) === null,
    );
    const failures: unknown[] = [];
    for (const { claim, waited } of waiting)
      await this.#choose(claim, site, coming, waited).catch((error: unknown) => void failures.push(error));
    if (failures.length > 0) throw failures[0];
  }

  async #choose(claim: ClaimObject, site: StorageView, coming: ApiObject[], waited: number): Promise<void> {
    const usual = defaultClassFor(claim, this.#informers.classes.lister.all());
    if (usual === null || claim.metadata.deletionTimestamp !== undefined) return;
    if (usual !== 'local') return await this.#store(claim, usual, '');
    const choice = planClass(await this.#observe(claim, site, coming, waited));
    if (choice === 'enable') await this.#options.enableAddon();
    if (choice === 'enable' || choice === 'wait') return;
    if (choice === 'replicated') coming.push(claim);
    await this.#store(
      claim,
      choice === 'replicated' ? choice : 'local',
      choice === 'noRoom' ? 'no-room' : '',
    );
  }

  async #store(claim: ClaimObject, storageClassName: string, mark: string): Promise<void> {
    const object = withAnnotations(withClass(claim, storageClassName), { [choiceAnnotation]: mark });
    const stored = await this.#options.client.update<unknown>(resources.persistentVolumeClaims, object);
    this.#written = stored.metadata.resourceVersion ?? '0';
  }

  async #observe(
    claim: ClaimObject,
    site: StorageView,
    coming: readonly ApiObject[],
    waitedMilliseconds: number,
  ): Promise<ObservedChoice> {
    const { expect, isEnabled } = this.#options.settings();
    const provisioner = this.#informers.classes.lister.byKey('replicated')?.provisioner;
    const isFull = site.volumes.length + coming.length >= maxVolumes;
    const machines = takeRoom(this.#candidates(claim, site), coming);
    const since = this.#context.clock.wallNow() - formingMilliseconds;
    const isForming = site.nodes.every((node) => Date.parse(node.metadata.creationTimestamp ?? '') > since);
    const started = provisioner === undefined ? 'starting' : 'running';
    return {
      machines,
      awaitedMachines: isForming ? Math.max(0, expect - machines.length) : 0,
      bytes: isFull ? Infinity : requestedBytesOf(claim),
      isExempt:
        (provisioner ?? replicatedProvisioner) !== replicatedProvisioner || (await this.#isExempt(claim)),
      // A clone is filled before it has a pod.
      awaitsPod: site.usersOf(keyOf(claim)).length === 0 && cloneSourceOf(claim) === '',
      addon: isEnabled === undefined ? 'unset' : isEnabled ? started : 'disabled',
      waitedMilliseconds,
    };
  }

  async #isExempt(claim: ClaimObject): Promise<boolean> {
    return (
      whyRefused(claim, replicatedClass as unknown as StorageClass) !== null ||
      // The data of an ephemeral volume ends with its pod.
      controllerOf(claim)?.kind === 'Pod' ||
      volumesFor(withClass(claim, 'local'), this.#informers.volumes.lister.all()).length > 0 ||
      (await isReplicatedByApplication(this.#options.client, claim))
    );
  }

  #candidates(claim: ClaimObject, site: StorageView): readonly Candidate[] {
    const others = site
      .usersOf(keyOf(claim))
      .flatMap(claimKeys)
      .flatMap((key) => site.volumeOf(key) ?? []);
    return site.machinesFor(keyOf(claim)).map((machine) => {
      const node = this.#informers.nodes.lister.byKey(machine.name);
      const system = node?.status?.nodeInfo?.osImage ?? '';
      const place = { name: machine.name, labels: node?.metadata.labels ?? {} };
      return {
        ...machine,
        fitsPod: machine.fitsPod && others.every((volume) => reaches(place, volume)),
        hasImage: system === '' ? null : system.startsWith('Trivet '),
        isOnTrial: factsIn(node)?.state === 'trial',
      };
    });
  }
}

/** Subtracts each claim from the two emptiest machines, which will most likely get its copies. */
function takeRoom(machines: readonly Candidate[], claims: readonly ClaimObject[]): readonly Candidate[] {
  return claims.reduce(
    (left, claim) =>
      left
        .toSorted((a, b) => (b.freeBytes ?? -1) - (a.freeBytes ?? -1))
        .map((one, rank) =>
          rank < 2 && one.freeBytes !== null
            ? { ...one, freeBytes: one.freeBytes - requestedBytesOf(claim) }
            : one,
        ),
    machines,
  );
}

function withClass(claim: ClaimObject, storageClassName: string): ApiObject {
  return { ...claim, spec: { ...claim.spec, storageClassName } };
}

interface Replicating {
  readonly spec?: { readonly instances?: number; readonly replicas?: number };
}

/** Recognises the claims of applications that keep their data on several machines themselves. */
async function isReplicatedByApplication(client: ApiClient, claim: ApiObject): Promise<boolean> {
  const { namespace = '', name = '', labels = {} } = claim.metadata;
  const operator = operators.find(({ label }) => labels[label]);
  if (operator !== undefined) {
    const owner = await client.find({ ...operator.of, namespace, name: labels[operator.label] ?? '' });
    return (owner?.spec?.[operator.field] ?? 0) > 1;
  }
  const { items } = await client.list({ ...resources.statefulSets, namespace });
  const prefix = /^(.+)-\d+$/.exec(name)?.[1];
  return items.some(
    (set) =>
      (set.spec?.replicas ?? 0) > 1 &&
      set.spec?.volumeClaimTemplates?.some(
        (template) => `${template.metadata?.name ?? ''}-${set.metadata.name}` === prefix,
      ),
  );
}
