/** The input that all steps of a conversion share, and the findings that they collect. Pure. */
import type { ParsedManifest } from '../../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import { BuildError } from '../../../../base/build-error.ts';
import type { ComposeService, KeyPath, LoadedProject } from '../load/model.ts';

/** The facts about a site that decide how claims and ports are made. */
export interface ComposeSite {
  readonly namespace: string;
  readonly hasStorage: boolean;
  /** `machines`: the addon load-balancer has no addresses of its own. `none`: it is off. */
  readonly publishing: 'floating' | 'machines' | 'none';
  readonly clusterAddress: string | undefined;
  /** Whether the site is known to have no driver for `gpus`. */
  readonly lacksNvidiaDriver?: boolean;
  /** The time zone of schedules. Default: UTC. */
  readonly timeZone?: string | undefined;
  /** Whether the site is known to get no objects besides those of the project. */
  readonly hasOnlyProject?: boolean;
}

export class Conversion {
  readonly loaded: LoadedProject;
  readonly site: ComposeSite;
  readonly manifests: ParsedManifest[] = [];
  readonly #warn: (text: string) => void;
  readonly #refusals = new Set<string>();
  readonly #warnings = new Set<string>();
  readonly #services: Record<string, ComposeService>;
  readonly #origins = new Map<string, KeyPath>();

  constructor(loaded: LoadedProject, site: ComposeSite, warn: (text: string) => void) {
    this.#services = { ...loaded.project.services };
    this.loaded = { ...loaded, project: { ...loaded.project, services: this.#services } };
    this.site = site;
    this.#warn = warn;
  }

  get project() {
    return this.loaded.project;
  }

  replaceService(key: string, service: ComposeService): void {
    this.#services[key] = service;
  }

  /** Reports a key that cannot work. */
  refuse(at: KeyPath, text: string): void {
    this.#refusals.add(this.#describe(at, text));
  }

  /** Reports a key that works differently, or has no effect. */
  warn(at: KeyPath, text: string): void {
    const warning = this.#describe(at, text);
    if (!this.#warnings.has(warning)) this.#warn(warning);
    this.#warnings.add(warning);
  }

  has(kind: string, name: string): boolean {
    return this.#origins.has(`${kind} ${name}`);
  }

  /** Adds an object, whose faults are reported at the key that it comes from. */
  add(at: KeyPath, apiVersion: string, kind: string, { name, ...metadata }: Metadata, fields: object): void {
    const title = `${kind} ${name}`;
    const earlier = this.#origins.get(title);
    if (earlier !== undefined)
      this.refuse(at, `it becomes the ${title}, and so does ${this.loaded.placeOf(earlier)}. Rename one.`);
    this.#origins.set(title, at);
    const object = {
      apiVersion,
      kind,
      metadata: { name, namespace: this.site.namespace, ...metadata },
      ...fields,
    };
    // The round trip drops the fields that are undefined.
    this.manifests.push({
      object: JSON.parse(JSON.stringify(object)),
      placeOf: () => this.loaded.placeOf(at),
    });
  }

  /** @throws BuildError that lists all keys that cannot work */
  requireNoRefusal(): void {
    if (this.#refusals.size > 0) throw new BuildError('recipe', [...this.#refusals].join('\n'));
  }

  #describe(at: KeyPath, text: string): string {
    return `${this.loaded.placeOf(at)}: ${text}`.replace(/\p{Cc}/gu, ' ');
  }
}

interface Metadata {
  readonly name: string;
  readonly labels?: object | undefined;
  readonly annotations?: object | undefined;
}

/** Returns undefined for an empty list or map, so that the object leaves the field out. */
export function unlessEmpty<Value extends object>(value: Value | undefined): Value | undefined {
  return value !== undefined && Object.keys(value).length > 0 ? value : undefined;
}
