/**
 * Converts Go's types to "type words": short names such as `string` or `[]int32`, which
 * `runtime/kubernetes/api/schemas/types-file.ts` defines. Aliases are resolved, and names include their
 * package.
 */
import { BuildError } from '../../../base/build-error.ts';
import { builtin, type GoAlias, type GoPackage, type GoStruct, type GoType } from './declarations.ts';

const meta = 'k8s.io/apimachinery/pkg/apis/meta/v1';

/**
 * The type words of types such as Time and Quantity, whose JSON form does not follow from their Go
 * declaration. `NodeName` and `UID` are here because their package is not read.
 */
const knownTypes: Readonly<Record<string, string>> = {
  [`${meta}.Time`]: 'time',
  [`${meta}.MicroTime`]: 'microTime',
  [`${meta}.Duration`]: 'duration',
  [`${meta}.FieldsV1`]: 'fields',
  'k8s.io/apimachinery/pkg/api/resource.Quantity': 'quantity',
  'k8s.io/apimachinery/pkg/util/intstr.IntOrString': 'intOrString',
  'k8s.io/apimachinery/pkg/runtime.RawExtension': 'raw',
  'k8s.io/apimachinery/pkg/types.NodeName': 'string',
  'k8s.io/apimachinery/pkg/types.UID': 'string',
};

const scalars: Readonly<Record<string, string>> = {
  string: 'string',
  bool: 'bool',
  int32: 'int32',
  int64: 'int64',
  uint32: 'uint32',
  uint64: 'uint64',
  float64: 'double',
  byte: 'byte',
};

/** The package that is being read, and all packages, to look up types. */
export interface Context {
  readonly source: GoPackage;
  /** By import path. */
  readonly packages: GoPackages;
  /** Whether protobuf has a message for the type. */
  readonly isMessage: (path: string, name: string) => boolean;
}

export type GoPackages = ReadonlyMap<string, GoPackage>;

/** Converts an import path to the package's name in OpenAPI: `k8s.io/api/apps/v1` is `io.k8s.api.apps.v1`. */
export function packageName(path: string): string {
  return path.replace(/^k8s\.io/, 'io.k8s').replaceAll('/', '.');
}

/** Whether the type has an entry in `knownTypes`. The Go declaration of such a type is not converted. */
export function hasOwnEncoding(path: string, name: string): boolean {
  return `${path}.${name}` in knownTypes;
}

/** For `type A b.B`, returns the struct B with the comment of A, because A has the same fields as B. */
export function structOfAlias({ type, comment, isSameType }: GoAlias, packages: GoPackages): GoStruct | null {
  if (isSameType) return null;
  const of = type.kind === 'name' ? packages.get(type.package)?.types.get(type.name) : undefined;
  return of?.kind === 'struct' ? { ...of, comment } : null;
}

/** @param where the place in the source, for the error when a type is not among the sources. */
export function typeWord(type: GoType, context: Context, where: string): string {
  switch (type.kind) {
    case 'pointer':
      return `*${typeWord(type.of, context, where)}`;
    case 'slice': {
      const of = typeWord(type.of, context, where);
      return of === 'byte' ? 'bytes' : `[]${of}`;
    }
    case 'map':
      return `{}${typeWord(type.of, context, where)}`;
    case 'name':
      return nameWord(type.package, type.name, context, where);
  }
}

function nameWord(path: string, name: string, context: Context, where: string): string {
  const word = path === builtin ? scalars[name] : knownTypes[`${path}.${name}`];
  if (word !== undefined) return word;
  const declaration = context.packages.get(path)?.types.get(name);
  const isStruct =
    declaration?.kind === 'struct' || (declaration && structOfAlias(declaration, context.packages) !== null);
  if (isStruct) return `${packageName(path)}.${name}`;
  if (declaration?.kind === 'alias') {
    // A named list of strings, such as `Verbs`, can have a protobuf message of its own.
    if (declaration.type.kind === 'slice' && context.isMessage(path, name)) return 'strings';
    return typeWord(declaration.type, context, where);
  }
  throw new BuildError(
    'damaged-input',
    `${where} is of the type ${path}.${name}, which is not among the sources.`,
  );
}
