/** The objects of an application by kind and name, and the names that something else provides. Pure. */
import type { ParsedManifest } from '../../../../runtime/components/manifests/read/parse/parse-manifests.ts';
import type { AddonName } from '../../../../runtime/config/addons/list.ts';
import { nearestWord } from '../../../../runtime/config/did-you-mean.ts';
import { listAt, stringAt, stringsAt } from '../../../../runtime/kubernetes/api/objects/read-path.ts';
import type { Recipe } from '../../recipe/schema.ts';
import { type PodTemplate, podTemplateOf } from './pod-templates.ts';

/** The facts about the site. A fleet does not know the image, so it leaves most fields out. */
export interface Site {
  readonly isOff: (addon: AddonName) => boolean;
  /** Whether a fleet, a source or the image can add objects and settings that the check does not see. */
  readonly isPartial: boolean;
  readonly expectedNodes?: number | undefined;
  /** The paths that the recipe adds to the image. */
  readonly files?: readonly string[];
  /** Whether the recipe adds packages, whose paths are unknown. */
  readonly hasPackages?: boolean;
}

export interface Finding {
  readonly manifest: ParsedManifest;
  readonly path: readonly string[];
  /** The mistake, and then its correction. */
  readonly message: string;
  /** False if kubectl, an operator or a source could make the object work. */
  readonly isCertain: boolean;
}

/** Lists the names of objects that an object needs, and that come from outside of these manifests. */
export const externalAnnotation = 'trivet/external';
/** A suggestion compares only this many names, so that the check stays linear. */
const maxCandidates = 50;
const maxListedNames = 8;
const anyNamespace = '*';

export class Application {
  readonly manifests: readonly ParsedManifest[];
  readonly site: Site;
  readonly pods: readonly PodTemplate[];
  readonly #byKind: ReadonlyMap<string, readonly ParsedManifest[]>;
  readonly #byNamespace: ReadonlyMap<string, readonly ParsedManifest[]>;
  readonly #byName: ReadonlyMap<string, readonly ParsedManifest[]>;
  /** `NAMESPACE RESOURCE` for each resource that a role of the application may write. */
  readonly #writable: ReadonlySet<string>;
  /** `NAMESPACE TEXT` for each string in a custom object. */
  readonly #mentioned = new Set<string>();

  constructor(manifests: readonly ParsedManifest[], site: Site) {
    this.manifests = manifests;
    this.site = site;
    const known = manifests.filter((one) => !isCustom(one));
    this.pods = known.flatMap((one) => podTemplateOf(one) ?? []);
    this.#byKind = Map.groupBy(known, ({ object }) => object.kind);
    this.#byNamespace = Map.groupBy(known, (one) => `${one.object.kind} ${namespaceOf(one)}`);
    this.#byName = Map.groupBy(
      known,
      (one) => `${one.object.kind} ${namespaceOf(one)} ${one.object.metadata.name}`,
    );
    this.#writable = new Set(this.all('Role', 'ClusterRole').flatMap(writableBy));
    for (const one of manifests.filter(isCustom))
      for (const text of stringsIn(one.object)) this.#mentioned.add(`${namespaceOf(one)} ${text}`);
  }

  all(...kinds: readonly string[]): readonly ParsedManifest[] {
    return kinds.flatMap((kind) => this.#byKind.get(kind) ?? []);
  }

  /** Returns the forms of an object. The namespace of a class is ''. */
  find(kind: string, namespace: string, name: string): readonly ParsedManifest[] {
    return this.#byName.get(`${kind} ${namespace} ${name}`) ?? [];
  }

  /** Whether a program of the application has the right to create or change such objects. */
  mayWrite(resource: string, namespace: string): boolean {
    return [namespace, anyNamespace].some((scope) =>
      [resource, '*'].some((name) => this.#writable.has(`${scope} ${name}`)),
    );
  }

  /** Whether a custom object has this text, or its beginning: operators derive `db-app` from `db`. */
  isMentioned(namespace: string, name: string): boolean {
    const parts = name.slice(0, 253).split('-');
    return parts.some((_, last) => this.#mentioned.has(`${namespace} ${parts.slice(0, last + 1).join('-')}`));
  }

  /** Returns a warning if the manifests lack the object, and show no sign of something that makes it. */
  requireObject({
    manifest,
    path,
    kind,
    name,
    namespace = namespaceOf(manifest),
  }: Reference): readonly Finding[] {
    const resource = `${kind.toLowerCase()}${kind.endsWith('s') ? 'es' : 's'}`;
    const isProvided =
      name === '' ||
      this.find(kind, namespace, name).length > 0 ||
      isDeclaredExternal(manifest, name) ||
      this.mayWrite(resource, namespace) ||
      this.isMentioned(namespace, name);
    if (isProvided) return [];
    const others = (this.#byNamespace.get(`${kind} ${namespace}`) ?? []).slice(0, maxCandidates);
    const meant = nearestWord(
      name.slice(0, 253),
      others.map(({ object }) => object.metadata.name),
    );
    const place = ['', 'default'].includes(namespace) ? '' : ` in the namespace ${namespace}`;
    const correction = meant === undefined ? 'add it, or correct the name' : `did you mean ${meant}`;
    const message = `the manifests have no ${kind} ${name}${place}: ${correction}${meant ? '?' : '.'} ${adviseExternal(name)}`;
    return [{ manifest, path, message, isCertain: false }];
  }
}

export interface Reference extends Pick<Finding, 'manifest' | 'path'> {
  readonly kind: string;
  readonly name: string;
  /** Default: that of `manifest`. */
  readonly namespace?: string;
}

export function namespaceOf({ object }: ParsedManifest): string {
  if (/^(Cluster.+|.+Class|PersistentVolume)$/.test(object.kind)) return '';
  return stringAt(object, 'metadata', 'namespace') || 'default';
}

export function isDeclaredExternal({ object }: ParsedManifest, name: string): boolean {
  return stringAt(object, 'metadata', 'annotations', externalAnnotation)
    .split(/[\s,]+/)
    .includes(name);
}

export function adviseExternal(name: string): string {
  return `If it comes from elsewhere, add the annotation ${externalAnnotation}: "${name}".`;
}

/** Returns the correction for a wrong key or port. */
export function chooseAmong(wrong: string, names: Iterable<string>): string {
  const candidates: string[] = [];
  for (const name of names) if (candidates.push(name) >= maxCandidates) break;
  const meant = /^\d+$/.test(wrong) ? undefined : nearestWord(wrong.slice(0, 253), candidates);
  if (meant !== undefined) return `did you mean ${meant}?`;
  const listed = candidates.slice(0, maxListedNames).join(', ');
  return listed === '' ? 'add it.' : `add it, or use one of: ${listed}.`;
}

/** A custom kind can have the name of a built-in one, like Knative's Service. */
function isCustom({ object }: ParsedManifest): boolean {
  const group = object.apiVersion.split('/').at(-2) ?? '';
  return group.includes('.') && !group.endsWith('.k8s.io');
}

function writableBy(role: ParsedManifest): readonly string[] {
  return listAt(role.object, 'rules')
    .filter((rule) =>
      stringsAt(rule, 'verbs').some((verb) => ['*', 'create', 'update', 'patch'].includes(verb)),
    )
    .flatMap((rule) => stringsAt(rule, 'resources'))
    .map((resource) => `${namespaceOf(role) || anyNamespace} ${resource}`);
}

function stringsIn(value: unknown): readonly string[] {
  if (typeof value === 'string') return [value];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(stringsIn) : [];
}

/** Describes the site that a recipe makes. */
export function siteOfRecipe(recipe: Recipe): Site {
  const isOff: Site['isOff'] = (name) => !recipe.addons[name]?.enabled;
  return {
    isOff,
    isPartial: !isOff('fleet') || (recipe.agent.manifests?.sources ?? []).length > 0,
    expectedNodes: recipe.cluster?.expect,
    files: recipe.files.map(({ path }) => path),
    hasPackages: recipe.packages.length > 0,
  };
}
