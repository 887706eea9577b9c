/**
 * All API types of one release, by name and by kind. A package is parsed when one of its types is first
 * needed, so that unused packages take less memory.
 */
import {
  type FieldExtras,
  type FieldRecord,
  type PackageRecord,
  type SpecialType,
  specialTypes,
  type TypeRecord,
  type TypesFile,
} from './types-file.ts';

const scalarTypes = ['string', 'bool', 'int32', 'int64', 'uint32', 'uint64', 'double', 'bytes'] as const;
export type ScalarType = (typeof scalarTypes)[number];

const metaPackage = 'io.k8s.apimachinery.pkg.apis.meta.v1';

export interface GroupVersionKind {
  /** '' for the core group. */
  readonly group: string;
  readonly version: string;
  readonly kind: string;
}

export interface ApiType {
  /** The name in OpenAPI, such as `io.k8s.api.apps.v1.Deployment`. */
  readonly name: string;
  /** Whether objects have `kind` and `apiVersion`, which are not listed in `fields`. */
  readonly isKind: boolean;
  /** Server-side apply treats the value as a whole. */
  readonly isAtomic: boolean;
  /** In the order of Go's JSON. */
  readonly fields: readonly ApiField[];
  /** The fields sorted by number, highest first, because protobuf is written from the end. */
  readonly fromLast: readonly ApiField[];
  readonly byNumber: ReadonlyMap<number, ApiField>;
}

export interface ApiField extends FieldExtras {
  /** The name in JSON. '' if the fields of the value are inlined in the parent. */
  readonly json: string;
  readonly number: number;
  /** The index in the `fields` of its type. */
  readonly index: number;
  readonly shape: 'single' | 'list' | 'map';
  /** Whether the field is a pointer in Go, so that a missing value differs from zero. */
  readonly isPointer: boolean;
  /** The type of the value, or of the items of a list or map. */
  readonly of: FieldType;
}

export type FieldType =
  | { readonly kind: 'scalar'; readonly scalar: ScalarType }
  | { readonly kind: 'special'; readonly special: SpecialType }
  | { readonly kind: 'message'; readonly type: ApiType };

export class Registry {
  /** The version of Kubernetes' definitions. */
  readonly version: string;
  readonly #packages: TypesFile['packages'];
  readonly #kinds = new Map<string, ApiType>();
  readonly #read = new Map<string, Map<string, ApiType>>();

  /** @param text the file that `npm run generate` has written */
  constructor(text: string) {
    const file = JSON.parse(text) as TypesFile;
    this.version = file.version;
    this.#packages = file.packages;
  }

  /** Null if there is no such type. */
  type(name: string): ApiType | null {
    const dot = name.lastIndexOf('.');
    return this.#typesOf(name.slice(0, dot))?.get(name.slice(dot + 1)) ?? null;
  }

  /** The type of a kind. Kinds of `meta/v1`, such as Status and DeleteOptions, belong to every group. */
  kind({ group, version, kind }: GroupVersionKind): ApiType | null {
    const key = `${group}/${version}/${kind}`;
    const known = this.#kinds.get(key);
    if (known !== undefined) return known;
    const own = Object.entries(this.#packages).find(
      ([, item]) => item.group === group && item.version === version && item.kinds.includes(kind),
    );
    if (own !== undefined) {
      const found = this.type(`${own[0]}.${kind}`);
      // Only kinds of known groups are cached, because clients can ask for any number of unknown ones.
      if (found !== null) this.#kinds.set(key, found);
      return found;
    }
    const isMeta = this.#packages[metaPackage]?.kinds.includes(kind) === true;
    return isMeta ? this.type(`${metaPackage}.${kind}`) : null;
  }

  /** All kinds, sorted by group, version and name. */
  kinds(): readonly GroupVersionKind[] {
    const all = Object.values(this.#packages).flatMap(({ group, version, kinds }) =>
      group === null ? [] : kinds.map((kind) => ({ group, version, kind })),
    );
    const key = (item: GroupVersionKind): string => `${item.group}\0${item.version}\0${item.kind}`;
    return all.sort((a, b) => (key(a) < key(b) ? -1 : 1));
  }

  #typesOf(packageName: string): ReadonlyMap<string, ApiType> | undefined {
    const known = this.#read.get(packageName);
    if (known !== undefined) return known;
    const record: PackageRecord | undefined = this.#packages[packageName];
    if (record === undefined) return undefined;
    const types = new Map<string, ApiType>();
    this.#read.set(packageName, types);
    for (const [name, type] of Object.entries(JSON.parse(record.types) as Record<string, TypeRecord>)) {
      types.set(name, this.#makeType(packageName, name, type));
    }
    return types;
  }

  #makeType(packageName: string, name: string, record: TypeRecord): ApiType {
    const fields = record.fields.map((field, index) => this.#makeField(packageName, field, index));
    return {
      name: `${packageName}.${name}`,
      isKind: record.kind === true,
      isAtomic: record.atomic === true,
      fields,
      fromLast: fields.toSorted((a, b) => b.number - a.number),
      byNumber: new Map(fields.map((field) => [field.number, field])),
    };
  }

  #makeField(packageName: string, [json, number, word, extras]: FieldRecord, index: number): ApiField {
    const [, prefix = '', base = ''] = /^(\*|\[\]|\{\})?(.*)$/.exec(word)!;
    const shape = prefix === '[]' ? 'list' : prefix === '{}' ? 'map' : 'single';
    return {
      json,
      number,
      index,
      shape,
      isPointer: prefix === '*',
      of: this.#makeFieldType(packageName, base),
      ...extras,
    };
  }

  #makeFieldType(packageName: string, base: string): FieldType {
    const scalar = scalarTypes.find((name) => name === base);
    if (scalar !== undefined) return { kind: 'scalar', scalar };
    const special = specialTypes.find((name) => name === base);
    if (special !== undefined) return { kind: 'special', special };
    const name = base.startsWith('.') ? `${packageName}${base}` : base;
    const lookUp = (): ApiType => {
      const type = this.type(name);
      if (type === null)
        throw new Error(`the generated schemas refer to the type ${name}, but do not contain it`);
      return type;
    };
    // The type is looked up when it is needed, because types can refer to each other recursively.
    let found: ApiType | undefined;
    return {
      kind: 'message',
      get type() {
        found ??= lookUp();
        return found;
      },
    };
  }
}
