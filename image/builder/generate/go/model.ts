/**
 * Converts the declarations of a Go package to a `PackageModel`. Markers in comments, and the tags of fields,
 * become properties of types and fields.
 */
import { BuildError } from '../../../base/build-error.ts';
import type { FieldModel, MergeFacts, PackageModel, TypeModel, UnionModel } from '../model.ts';
import type { GoAlias, GoConstant, GoField, GoPackage, GoStruct, GoType } from './declarations.ts';
import { describe, describeValues } from './describe.ts';
import { type Markers, markers } from './markers.ts';
import {
  type Context,
  type GoPackages,
  hasOwnEncoding,
  packageName,
  structOfAlias,
  typeWord,
} from './words.ts';

/**
 * @param isMessage whether protobuf has a message for the type. Other types occur only in JSON and are left
 *   out.
 */
export function modelOfPackage(
  source: GoPackage,
  packages: GoPackages,
  isMessage: (path: string, name: string) => boolean,
): PackageModel {
  const types = [...source.types].flatMap(([name, declaration]) => {
    const struct = declaration.kind === 'struct' ? declaration : structOfAlias(declaration, packages);
    return struct !== null && isMessage(source.path, name) && !hasOwnEncoding(source.path, name)
      ? [modelOfStruct(name, struct, { source, packages, isMessage })]
      : [];
  });
  return {
    name: packageName(source.path),
    group: source.group,
    version: source.path.replace(/^.*\//, ''),
    types: types.sort((a, b) => (a.name < b.name ? -1 : 1)),
  };
}

function modelOfStruct(name: string, struct: GoStruct, context: Context): TypeModel {
  const isTypeMeta = (field: GoField): boolean =>
    field.embedded && field.tags.json === ',inline' && field.goName === 'TypeMeta';
  return {
    name,
    description: describe(struct.comment),
    isKind: struct.fields.some(isTypeMeta),
    isAtomic: markers(struct.comment).get('structType')?.[0] === 'atomic',
    union: unionOf(struct),
    fields: struct.fields
      .filter((field) => !isTypeMeta(field) && !['-', undefined].includes(field.tags.protobuf))
      .map((field) => modelOfField(field, context, `${context.source.path}.${name}.${field.goName}`)),
  };
}

function unionOf(struct: GoStruct): UnionModel | null {
  if (!markers(struct.comment).has('union')) return null;
  const named = struct.fields.map((field) => [field.tags.json?.split(',')[0] ?? '', field] as const);
  const isDiscriminator = (field: GoField): boolean => markers(field.comment).has('unionDiscriminator');
  return {
    discriminator: named.find(([, field]) => isDiscriminator(field))?.[0] ?? null,
    members: Object.fromEntries(
      named
        .filter(([, field]) => !isDiscriminator(field))
        .map(([json, field]) => [json, field.goName] as const)
        .sort(([a], [b]) => (a < b ? -1 : 1)),
    ),
  };
}

function modelOfField(field: GoField, context: Context, where: string): FieldModel {
  const [json = '', ...options] = (field.tags.json ?? '').split(',');
  const number = Number(field.tags.protobuf!.split(',')[1]);
  const marked = markers(field.comment);
  const omitEmpty = options.includes('omitempty');
  const inline = options.includes('inline') || (json === '' && field.embedded);
  const isList = field.type.kind === 'slice' || field.type.kind === 'map';
  const values = enumValues(isList ? field.type.of : field.type, context);
  if (!Number.isInteger(number) || (json === '' && !inline)) {
    throw new BuildError('damaged-input', `${where} has tags that this program cannot read.`);
  }
  return {
    json,
    inline,
    number,
    omitEmpty,
    omitZero: options.includes('omitzero'),
    type: typeWord(field.type, context, where),
    required: !inline && !omitEmpty && !marked.has('optional'),
    description: describe([...field.comment, ...(isList ? [] : describeValues(values ?? []))]),
    values: values?.map(({ value }) => value).sort() ?? null,
    merge: mergeFacts(field, marked, context),
  };
}

function aliasOf(
  type: GoType,
  context: Context,
): { readonly alias: GoAlias; readonly name: string; readonly of: GoPackage } | null {
  if (type.kind === 'pointer') return aliasOf(type.of, context);
  if (type.kind !== 'name') return null;
  const of = context.packages.get(type.package);
  const alias = of?.types.get(type.name);
  return alias?.kind === 'alias' ? { alias, name: type.name, of: of! } : null;
}

function enumValues(type: GoType, context: Context): readonly GoConstant[] | null {
  const found = aliasOf(type, context);
  if (found === null || !markers(found.alias.comment).has('enum')) return null;
  return found.of.constants
    .filter((constant) => constant.type === found.name)
    .map((constant) => ({ ...constant, value: valueOfConstant(constant, context) }));
}

function valueOfConstant({ value, refersTo }: GoConstant, context: Context): string {
  if (refersTo === undefined) return value;
  const all = [...context.packages.values()].flatMap(({ constants }) => constants);
  const found = all.find((one) => one.name === refersTo && one.refersTo === undefined);
  if (found === undefined)
    throw new BuildError(
      'damaged-input',
      `a constant has the value of ${refersTo}, which no package declares.`,
    );
  return found.value;
}

function mergeFacts(field: GoField, marked: Markers, context: Context): MergeFacts {
  const one = (name: string): string | undefined => marked.get(name)?.[0];
  const listType = one('listType') as MergeFacts['listType'];
  const listMapKeys = marked.get('listMapKey');
  const alias = aliasOf(field.type, context)?.alias;
  const mapType = (one('mapType') ??
    one('structType') ??
    (alias && markers(alias.comment).get('mapType')?.[0])) as MergeFacts['mapType'] | undefined;
  const { patchStrategy, patchMergeKey } = field.tags;
  const defaultText = one('default');
  return {
    ...(listType && { listType }),
    ...(listMapKeys && { listMapKeys }),
    ...(mapType && { mapType }),
    ...(patchStrategy && { patchStrategy }),
    ...(patchMergeKey && { patchMergeKey }),
    ...(defaultText !== undefined && { default: defaultValue(defaultText, context) }),
  };
}

/**
 * Returns the default value in the text of a marker. The text is JSON, or `ref(NAME)` for the value of a
 * constant.
 */
function defaultValue(text: string, context: Context): unknown {
  const reference = /^ref\((\w+)\)$/.exec(text)?.[1];
  if (reference === undefined) return JSON.parse(text) as unknown;
  const constant = context.source.constants.find(({ name }) => name === reference);
  if (constant === undefined) {
    throw new BuildError(
      'damaged-input',
      `${context.source.path}: a default refers to the constant ${reference}, which this package does not declare.`,
    );
  }
  return constant.value;
}
