/** Collects the volumes of one pod, and the init containers that prepare them. Pure. */
import path from 'node:path';
import { literal, objectName } from '../../../../../runtime/kubernetes/api/compose-names.ts';
import { stringAt } from '../../../../../runtime/kubernetes/api/objects/read-path.ts';
import type { ComposeFileUse } from '../load/model.ts';
import type { Conversion } from './conversion.ts';
import { reportIgnored } from './other-keys.ts';
import type { Member } from './pod-groups.ts';
import {
  copyContent,
  copyPrivate,
  copyTools,
  dataFolder,
  prepareClaims,
  requireForeignClaims,
  seedClaim,
  toolsFolder,
} from './scripts.ts';
import { contentName, type Delivery, type ShippedVolume, type Shipping } from './shipped.ts';
import { type Claim, type Mount, memoryVolume, tmpfsHasOnlySize } from './sources.ts';

export interface VolumeMount {
  readonly name: string;
  readonly mountPath: string;
  readonly subPath?: string | undefined;
  readonly readOnly?: true | undefined;
  readonly mountPropagation?: string | undefined;
}

export interface PodInputs {
  readonly conversion: Conversion;
  readonly shipping: Shipping;
  readonly mounts: ReadonlyMap<string, readonly Mount[]>;
  /** The services whose images may fill a volume. */
  readonly fillers: ReadonlyMap<Claim, readonly string[]>;
  /** An image with a static BusyBox. */
  readonly toolsImage: string;
}

/** As in Docker. */
const defaultShmBytes = 64 * 2 ** 20;

export class PodVolumes {
  readonly volumes: object[] = [];
  readonly initContainers: object[] = [];
  readonly #inputs: PodInputs;
  readonly #names = new Map<unknown, string>();
  readonly #seeded = new Set<Claim>();

  constructor(inputs: PodInputs) {
    this.#inputs = inputs;
  }

  /** Returns the mounts of a service's container. @param owner `UID:GID` if the service names one, or '' */
  mountsOf(member: Member, owner: string): readonly VolumeMount[] {
    const { key, service } = member;
    const planned = this.#inputs.mounts.get(key) ?? [];
    const others = [
      ...(service.tmpfs ?? []).map((item, index) => {
        if (/[:,](uid|gid|mode|noexec)\b/.test(item))
          this.#inputs.conversion.warn([...member.at, 'tmpfs', index], tmpfsHasOnlySize);
        const size = /\bsize=(\d+)([kmg]?)/i.exec(item);
        const bytes = size
          ? Number(size[1]) * 1024 ** ' kmg'.indexOf(size[2]?.toLowerCase() || ' ')
          : undefined;
        return { name: this.#add('memory', memoryVolume(bytes)), mountPath: item.split(':')[0]! };
      }),
      ...((service.shm_size ?? defaultShmBytes) === defaultShmBytes
        ? []
        : [{ name: this.#add('shm', memoryVolume(service.shm_size)), mountPath: '/dev/shm' }]),
      ...this.#ofDefinitions(member, 'secrets', '/run/secrets', owner),
      ...this.#ofDefinitions(member, 'configs', '/', owner),
    ];
    const targets = [...planned.map(({ written }) => written.target), ...others.map((one) => one.mountPath)];
    const mounts = planned.map((one) => this.#mount(one, targets, owner));
    this.#prepare(member, planned, owner);
    this.#checkExternal(member, planned);
    return [...mounts, ...others];
  }

  /** Gives a container BusyBox. */
  tools(): VolumeMount {
    const isFirst = !this.#names.has(copyTools);
    // Memory, so that a pod also starts on a full disk.
    const mount = { name: this.#add('tools', memoryVolume('8Mi'), copyTools), mountPath: toolsFolder };
    if (isFirst)
      this.initContainers.unshift({
        name: 'trivet-tools',
        image: this.#inputs.toolsImage,
        imagePullPolicy: 'IfNotPresent',
        command: ['/bin/busybox', 'sh', '-c', literal(copyTools)],
        volumeMounts: [mount],
      });
    return { ...mount, readOnly: true };
  }

  /** Adds an init container that runs a script of `scripts.ts` as root. */
  run(
    name: string,
    image: string | null,
    script: string,
    args: readonly string[],
    mounts: readonly VolumeMount[] = [],
  ): void {
    const volumeMounts = [this.tools(), ...mounts];
    this.initContainers.push({
      name: `trivet-${name}`,
      image: image ?? this.#inputs.toolsImage,
      imagePullPolicy: 'IfNotPresent',
      command: [`${toolsFolder}/sh`, '-c', literal(script), name],
      args: args.map(literal),
      securityContext: { runAsUser: 0 },
      volumeMounts,
    });
  }

  #mount({ at, written, source, below }: Mount, targets: readonly string[], owner: string): VolumeMount {
    const common = { mountPath: written.target, readOnly: written.read_only || undefined };
    if (source.kind === 'claim')
      return { name: this.#claim(source), ...common, subPath: path.posix.join(dataFolder, below) };
    if (source.kind === 'volume') {
      const mountPropagation = /slave|shared/.test(written.bind?.propagation ?? '')
        ? 'HostToContainer'
        : undefined;
      return {
        name: this.#add('volume', source.volume),
        ...common,
        subPath: below || undefined,
        mountPropagation,
      };
    }
    // The engine cannot create the mount point of an inner mount in a read-only volume.
    const hasInner = targets.some((one) => one.startsWith(`${written.target.replace(/\/$/, '')}/`));
    const readOnly = !hasInner || undefined;
    if (source.localPath === null)
      return { name: this.#add('folder', { emptyDir: {} }), mountPath: written.target, readOnly };
    const delivery = this.#inputs.shipping.ofPath(at, source.localPath);
    const shipped = { mountPath: written.target, subPath: contentName, readOnly };
    if ('volume' in delivery) {
      if (delivery.needsOwner && /^[1-9]/.test(owner))
        return { name: this.#copyFor(owner, delivery), ...shipped };
      if (!hasInner) return { name: this.#add('files', delivery.volume), ...shipped };
    }
    const copy = { name: this.#add('copy', { emptyDir: {} }), mountPath: '/.trivet/to' };
    this.#copy(copy.name, delivery, copyContent, [`${copy.mountPath}/${contentName}`], copy);
    return { name: copy.name, ...shipped };
  }

  /** The files of a Secret belong to root. The copy is in memory, because it may be a key. */
  #copyFor(owner: string, delivery: ShippedVolume): string {
    const copy = { name: this.#add('owned', memoryVolume()), mountPath: '/.trivet/to' };
    this.#copy(copy.name, delivery, copyPrivate, [`${copy.mountPath}/${contentName}`, owner], copy);
    return copy.name;
  }

  #copy(name: string, delivery: Delivery, script: string, to: readonly string[], mount: VolumeMount): void {
    const from = `/${contentName}`;
    if ('image' in delivery) this.run(name, delivery.image, script, [from, ...to], [mount]);
    else {
      const source = { name: this.#add('files', delivery.volume), mountPath: from, subPath: contentName };
      this.run(name, null, script, [from, ...to], [mount, source]);
    }
  }

  #prepare({ key, service }: Member, planned: readonly Mount[], owner: string): void {
    const roots = new Map<Claim, VolumeMount>();
    const args = planned.flatMap(({ at, written, source, below }) => {
      if (source.kind !== 'claim') return [];
      const root = { name: this.#claim(source), mountPath: `/.trivet/claims/${source.name}` };
      roots.set(source, root);
      if (source.isSeeded && !this.#seeded.has(source))
        this.#copy(
          `seed-${this.#seeded.add(source).size}`,
          this.#inputs.shipping.ofPath(at, source.localPath!),
          seedClaim,
          [root.mountPath],
          root,
        );
      const how = written.type === 'volume' ? 'fill' : 'own';
      const isUntouched = written.type === 'volume' ? written.volume?.nocopy : written.read_only;
      const sharers = (this.#inputs.fillers.get(source) ?? []).map(objectName).join(' ');
      return [
        isUntouched ? 'make' : how,
        root.mountPath,
        path.posix.join(dataFolder, below),
        written.target,
        sharers,
      ];
    });
    if (args.length > 0)
      this.run(
        `claims-${objectName(key)}`,
        service.image ?? '',
        prepareClaims,
        [objectName(key), owner, ...args],
        [...roots.values()],
      );
  }

  #checkExternal({ key }: Member, planned: readonly Mount[]): void {
    const roots = new Map<string, VolumeMount>();
    for (const { source, below } of planned) {
      const claim =
        source.kind === 'volume' ? stringAt(source.volume, 'persistentVolumeClaim', 'claimName') : '';
      if (claim === '' || below.split('/')[0] === dataFolder) continue;
      const mountPath = `/.trivet/claims/${claim}`;
      roots.set(mountPath, { name: this.#claim({ name: claim }), mountPath, readOnly: true });
    }
    if (roots.size > 0)
      this.run(
        `check-${objectName(key)}`,
        null,
        requireForeignClaims,
        [...roots.keys()],
        [...roots.values()],
      );
  }

  #ofDefinitions(
    { at, service }: Member,
    section: 'secrets' | 'configs',
    folder: string,
    owner: string,
  ): readonly VolumeMount[] {
    const { conversion, shipping } = this.#inputs;
    return (service[section] ?? []).map((use: ComposeFileUse, index) => {
      const place = [...at, section, index];
      reportIgnored(conversion, place, use, 'source target mode uid gid', 'Remove it.');
      const delivery = shipping.ofDefinition(section, use.source, use.mode);
      const [user = '0', group = '0'] = delivery.needsOwner && owner !== '' ? owner.split(':') : [];
      const givenTo = `${use.uid ?? user}:${use.gid ?? group}`;
      if (!/^\d+:\d+$/.test(givenTo)) conversion.refuse(place, '"uid" and "gid" must be numbers.');
      return {
        name: givenTo === '0:0' ? this.#add(section, delivery.volume) : this.#copyFor(givenTo, delivery),
        mountPath: path.posix.resolve(folder, use.target ?? use.source),
        subPath: contentName,
        readOnly: true,
      };
    });
  }

  #claim({ name }: Pick<Claim, 'name'>): string {
    return this.#add('claim', { persistentVolumeClaim: { claimName: name } });
  }

  /** Returns the volume's name. Empty directories are never shared, unless they have the same `shared`. */
  #add(kind: string, volume: object, shared?: string): string {
    const id = shared ?? ('emptyDir' in volume ? volume : JSON.stringify(volume));
    const known = this.#names.get(id);
    if (known !== undefined) return known;
    const name = `${kind}-${this.volumes.length + 1}`;
    this.#names.set(id, name);
    this.volumes.push({ name, ...volume });
    return name;
  }
}
