/** Decides what each mount of a project becomes: a claim, shipped files, or a plain volume. Pure. */
import path from 'node:path';
import { objectName } from '../../../../../runtime/kubernetes/api/compose-names.ts';
import { isInside } from '../../../secrets/project.ts';
import type { ComposeMount, KeyPath } from '../load/model.ts';
import type { Conversion } from './conversion.ts';
import { type VolumeExtension, volumeExtensions } from './extensions.ts';
import { hostPathOf } from './host-paths.ts';
import { isReplicated } from './pod-groups.ts';

export interface Claim {
  readonly kind: 'claim';
  readonly name: string;
  readonly at: KeyPath;
  readonly settings: VolumeExtension;
  /** The path of a bind mount on this computer. A volume has none. */
  readonly localPath?: string;
  /** Whether the local content fills the new claim. */
  readonly isSeeded: boolean;
}

export type Source =
  | Claim
  /** A file or folder of the project. Null for a folder that has no files of its own. */
  | { readonly kind: 'shipped'; readonly localPath: string | null }
  /** A volume of the pod that needs no preparation. */
  | { readonly kind: 'volume'; readonly volume: object };

export interface Mount {
  readonly at: KeyPath;
  readonly written: ComposeMount;
  readonly source: Source;
  /** The path below the source that is mounted; '' for all of it. */
  readonly below: string;
}

/** `empty` is a folder without files. */
export type LocalKind = 'file' | 'folder' | 'empty' | 'missing';

export interface LocalView {
  readonly kindOf: (localPath: string) => LocalKind;
  readonly home: string;
}

/** Docker would create a missing path as a folder, but a name like this means a file. */
const fileName = /\.(conf|cfg|cnf|ini|json|ya?ml|toml|xml|env|pem|crt|key|sh|sql|txt|sock)$/;

export const tmpfsHasOnlySize =
  'only "size" has an effect. All users can write to the folder, and run its files.';

/** Returns the mounts of each service. */
export function planMounts(conversion: Conversion, view: LocalView): ReadonlyMap<string, readonly Mount[]> {
  const planner = new MountPlanner(conversion, view);
  const { services } = conversion.project;
  const mounts = new Map<string, readonly Mount[]>();
  // The loader has refused cycles.
  const mountsOf = (key: string): readonly Mount[] => {
    const known = mounts.get(key);
    if (known !== undefined) return known;
    const { volumes = [], volumes_from: from = [] } = services[key] ?? {};
    const inherited = from.flatMap((item, index) => {
      const [other = '', mode] = item.split(':');
      if (!Object.hasOwn(services, other))
        conversion.refuse(['services', key, 'volumes_from', index], 'name a service of this project.');
      return mountsOf(other).map((one) =>
        mode === 'ro' ? { ...one, written: { ...one.written, read_only: true } } : one,
      );
    });
    // A volume for the image's folder would hide the one that the other service has there.
    const taken = new Set(inherited.map(({ written }) => path.posix.resolve('/', written.target)));
    const planned = volumes.map((one, index) =>
      one.isOfImage && taken.has(one.target)
        ? []
        : planner.plan(key, ['services', key, 'volumes', index], one),
    );
    const [inner, own] = [
      planned.flatMap((list) => list.slice(1)),
      planned.flatMap((list) => list.slice(0, 1)),
    ];
    const all = [
      ...new Map([...inner, ...inherited, ...own].map((one) => [one.written.target, one])).values(),
    ];
    mounts.set(key, all);
    return all;
  };
  for (const key of Object.keys(services)) mountsOf(key);
  planner.reportUnshipped();
  planner.reportUnusedSettings();
  return mounts;
}

class MountPlanner {
  readonly #conversion: Conversion;
  readonly #view: LocalView;
  /** By the name of a volume, or by an absolute path. */
  readonly #settings = new Map<string, { readonly key: string; readonly value: VolumeExtension }>();
  readonly #claims = new Map<string, Claim>();
  /** The claims of folders that have files, and no decision about them. */
  readonly #unshipped: Claim[] = [];
  /** The local paths that some service writes to, and whether they are of the project. */
  readonly #writable = new Map<string, boolean>();

  constructor(conversion: Conversion, view: LocalView) {
    this.#conversion = conversion;
    this.#view = view;
    for (const [key, value] of volumeExtensions(conversion)) {
      const absolute = path.resolve(conversion.loaded.directory, key.replace(/^~(?=\/|$)/, view.home));
      this.#settings.set(/^[./~]/.test(key) ? absolute : key, { key, value });
    }
    for (const { volumes = [] } of Object.values(conversion.project.services))
      for (const mount of volumes)
        if (this.#holdsData(mount)) this.#writable.set(mount.source!, this.#isOfProject(mount));
  }

  /** Returns the mount itself, and then the claims that lie in a read-only folder. */
  plan(service: string, at: KeyPath, written: ComposeMount): readonly Mount[] {
    const found = this.#sourceOf(service, at, written);
    if (found === null) return [];
    const { source = '', target, bind } = written;
    if (found.source.kind !== 'volume' && /slave|shared/.test(bind?.propagation ?? ''))
      this.#conversion.warn(
        at,
        `"${bind?.propagation}" has no effect: the service sees no mounts that the machine or another service makes in this folder. Remove the option.`,
      );
    const inner = (found.source.kind === 'shipped' ? this.#claimsInside(source) : []).flatMap((one) =>
      this.plan(service, at, {
        ...written,
        source: one,
        target: path.posix.join(target, ...path.relative(source, one).split(path.sep)),
        isRelative: this.#writable.get(one) === true,
      }),
    );
    return [{ at, written, below: written.volume?.subpath ?? '', ...found }, ...inner];
  }

  #claimsInside(folder: string): readonly string[] {
    return [...this.#writable.keys()].filter(
      (one) => isInside(one, folder) && this.#outermostWritable(one) === one,
    );
  }

  /** A file can have `x-trivet` only once, so one line names all folders. */
  reportUnshipped(): void {
    const all = this.#unshipped;
    const seed = ` To fill only ${all.length > 1 ? 'new PVCs' : 'a new PVC'}, add ${this.#seedLine(...all.map((one) => one.localPath!))}; "seed: false" ends this warning.`;
    for (const claim of all)
      this.#conversion.warn(
        claim.at,
        `the folder is writable, so it becomes the empty PVC ${claim.name}, and its files are not shipped. To ship them with each version, add ":ro".${claim === all.at(-1) ? seed : ''}`,
      );
  }

  reportUnusedSettings(): void {
    for (const [id, { key, value }] of this.#settings) {
      const at = ['x-trivet', 'volumes', key];
      const claim = this.#claims.get(id);
      if (claim === undefined)
        this.#conversion.warn(
          at,
          'has no effect. Name a volume, or the outermost folder that a service writes to.',
        );
      else if (value.seed && !claim.isSeeded)
        this.#conversion.refuse(
          [...at, 'seed'],
          'only an existing file or folder of the project can fill a PVC.',
        );
    }
  }

  #sourceOf(service: string, at: KeyPath, written: ComposeMount): { source: Source; below?: string } | null {
    const { type, source, target } = written;
    if (written.tmpfs?.mode !== undefined) this.#conversion.warn([...at, 'tmpfs', 'mode'], tmpfsHasOnlySize);
    if (type === 'tmpfs') return inMemory(written.tmpfs?.size);
    if (type === 'bind' && source !== undefined) return this.#ofBind(at, written, source);
    if (type !== 'volume') return this.#refuse([...at, 'type'], 'use volume, bind or tmpfs.');
    if (source === undefined) return this.#ofAnonymous(service, at, target);
    const {
      name,
      external,
      driver = 'local',
      driver_opts: options = {},
    } = this.#conversion.project.volumes[source]!;
    const defined = ['volumes', source];
    if (external) return { source: plain({ persistentVolumeClaim: { claimName: objectName(name) } }) };
    if (driver !== 'local')
      return this.#refuse([...defined, 'driver'], 'remove it, and choose a class under "x-trivet.volumes".');
    if (options.type === 'tmpfs' && this.#countUsers(source) === 1) return inMemory();
    const [, server] = /\baddr=([^,]+)/.exec(options.o ?? '') ?? [];
    if (/^nfs4?$/.test(options.type ?? '') && server !== undefined)
      return { source: plain({ nfs: { server, path: (options.device ?? '').replace(/^[^/]*:/, '') } }) };
    if (!['none', 'tmpfs', undefined].includes(options.type))
      return this.#refuse(
        [...defined, 'driver_opts'],
        'only NFS with "addr" is supported. Put a PVC under "manifests", and mark the volume as external.',
      );
    // With `name`, a renamed volume keeps its data. The loader's default is the key after the project's name.
    const prefix = `${this.#conversion.project.name}_`;
    const id = name.startsWith(prefix) ? name.slice(prefix.length) : name;
    if (this.#settings.has(source)) this.#settings.set(id, this.#settings.get(source)!);
    if (id !== source) this.#settings.delete(source);
    const device = path.resolve(this.#conversion.loaded.directory, options.device ?? '/');
    if (isInside(device, this.#conversion.loaded.directory) && this.#view.kindOf(device) === 'folder')
      this.#conversion.warn(
        at,
        `the volume becomes a PVC without the files of its "device". To ship them, write "${this.#relative(device)}:${target}:ro" instead.`,
      );
    else if (Object.keys(options).length > 0 && !this.#claims.has(id))
      this.#conversion.warn([...defined, 'driver_opts'], 'has no effect. The volume becomes a PVC.');
    return { source: this.#claim(id, objectName(id), defined) };
  }

  /** Docker gives each replica its own anonymous volume, so two servers must not meet in one claim. */
  #ofAnonymous(service: string, at: KeyPath, target: string): { source: Source } | null {
    const name = objectName(`${service}-${target}`);
    if (!isReplicated(this.#conversion.project.services[service]!))
      return { source: this.#claim(`${service} ${target}`, name, at) };
    return this.#refuse(
      at,
      `the replicas would share the volume at ${target}. If they may, mount a volume named ${name} there. If its files need not last, list it under "tmpfs". Otherwise write one service for each replica.`,
    );
  }

  #ofBind(at: KeyPath, written: ComposeMount, localPath: string): { source: Source; below?: string } | null {
    const isOwn = this.#isOfProject(written);
    const special = isOwn ? undefined : hostPathOf(localPath);
    if (special?.kind === 'machine') return { source: plain({ hostPath: { path: localPath } }) };
    if (special !== undefined) {
      this.#conversion[special.kind === 'refused' ? 'refuse' : 'warn'](at, special.text);
      return null;
    }
    const kind = isOwn ? this.#view.kindOf(localPath) : 'missing';
    const root = this.#outermostWritable(localPath);
    // A file of the project is a setting, also if it lies in a folder that becomes a claim.
    if (root !== undefined && (kind !== 'file' || this.#settings.get(root)?.value.seed)) {
      const source = this.#claim(root, this.#claimNameOf(root, isOwn), at, { localPath: root, isOwn });
      return { source, below: path.relative(root, localPath).replaceAll(path.sep, '/') };
    }
    if (kind === 'file' && !written.read_only)
      this.#conversion.warn(
        at,
        `the file is shipped read-only: add ":ro". If the program changes it, add ${this.#seedLine(localPath)}.`,
      );
    if (kind !== 'missing') return { source: { kind: 'shipped', localPath } };
    if (this.#claimsInside(localPath).length > 0) return { source: { kind: 'shipped', localPath: null } };
    if (
      written.bind?.create_host_path !== false &&
      !fileName.test(localPath) &&
      (isOwn || isInside(localPath, this.#view.home))
    ) {
      this.#conversion.warn(
        at,
        `${isOwn ? 'there is no' : 'the machines have no'} ${localPath}, so the service gets an empty folder, as under Docker.`,
      );
      return { source: { kind: 'shipped', localPath: null } };
    }
    return this.#refuse(
      at,
      isOwn
        ? `${localPath} does not exist. Create it, or remove the mount.`
        : `the machines have no ${localPath}. Copy it into the project’s folder, and mount it by a relative path.`,
    );
  }

  #holdsData(mount: ComposeMount): boolean {
    const { type, source, read_only: isReadOnly } = mount;
    if (type !== 'bind' || source === undefined || isReadOnly) return false;
    const isOwn = this.#isOfProject(mount);
    if (!isOwn && hostPathOf(source) !== undefined) return false;
    const kind = isOwn ? this.#view.kindOf(source) : 'missing';
    if (kind === 'file') return this.#settings.get(source)?.value.seed === true;
    return kind !== 'missing' || !fileName.test(source);
  }

  /** An absolute path may lie in the project only on this computer, unless it comes from `$PWD`. */
  #isOfProject({ source = '', isRelative }: ComposeMount): boolean {
    const { directory, shellVariables } = this.#conversion.loaded;
    return isRelative === true || (shellVariables.includes('PWD') && isInside(source, directory));
  }

  #outermostWritable(localPath: string): string | undefined {
    const parent = path.dirname(localPath);
    const above = parent === localPath ? undefined : this.#outermostWritable(parent);
    return above ?? (this.#writable.has(localPath) ? localPath : undefined);
  }

  /** The name must not depend on where the project lies, or on who builds it. */
  #claimNameOf(localPath: string, isOwn: boolean): string {
    const { home } = this.#view;
    if (!isOwn)
      return objectName(
        isInside(localPath, home) ? `home/${path.relative(home, localPath)}` : `path${localPath}`,
      );
    const steps = path.relative(this.#conversion.loaded.directory, localPath).split(path.sep);
    return objectName(['folder', ...steps.map((step) => (step === '..' ? 'up' : step))].join('/'));
  }

  #claim(id: string, name: string, at: KeyPath, bind?: { localPath: string; isOwn: boolean }): Claim {
    const known = this.#claims.get(id);
    if (known !== undefined) return known;
    const settings = this.#settings.get(id)?.value ?? {};
    const kind = bind?.isOwn ? this.#view.kindOf(bind.localPath) : 'missing';
    const isSeeded = settings.seed === true && kind !== 'missing';
    const claim: Claim = {
      kind: 'claim',
      name,
      at,
      settings,
      isSeeded,
      ...(bind && { localPath: bind.localPath }),
    };
    this.#claims.set(id, claim);
    if (kind === 'folder' && settings.seed === undefined) this.#unshipped.push(claim);
    return claim;
  }

  #seedLine(...localPaths: readonly string[]): string {
    const entries = localPaths.map((one) => `${this.#relative(one)}: { seed: true }`);
    return `"x-trivet: { volumes: { ${entries.join(', ')} } }" at the top level`;
  }

  #relative(localPath: string): string {
    return `./${path.relative(this.#conversion.loaded.directory, localPath).replaceAll(path.sep, '/')}`;
  }

  #countUsers(volume: string): number {
    return Object.values(this.#conversion.project.services).filter(({ volumes = [] }) =>
      volumes.some(({ type, source }) => type === 'volume' && source === volume),
    ).length;
  }

  #refuse(at: KeyPath, text: string): null {
    this.#conversion.refuse(at, text);
    return null;
  }
}

function plain(volume: object): Source {
  return { kind: 'volume', volume };
}

function inMemory(sizeBytes?: number): { source: Source } {
  return { source: plain(memoryVolume(sizeBytes)) };
}

export function memoryVolume(sizeBytes?: number | string): object {
  return { emptyDir: { medium: 'Memory', sizeLimit: sizeBytes ? String(sizeBytes) : undefined } };
}
