/**
 * Loads a Compose project as `docker compose config` does. The folders beside this file are its steps:
 * `read/`, `forms/`, `combine/` and `complete/`. README.md has the limits and the differences from Compose.
 */
import path from 'node:path';
import { BuildError } from '../../../../base/build-error.ts';
import { combineDocuments } from './combine/combine-documents.ts';
import { checkServices } from './complete/check-services.ts';
import { completeService } from './complete/complete-service.ts';
import { selectResources } from './complete/select-resources.ts';
import type { Context } from './context.ts';
import { isNull, textOf } from './forms/rules.ts';
import { startCounting } from './limits.ts';
import type { ComposeProject, KeyPath, LoadedProject } from './model.ts';
import { interpolateTree } from './read/interpolate.ts';
import { findDotEnv, isPresent, readDocuments, readEnvFiles } from './read/read-files.ts';
import {
  describeOrigin,
  entriesOf,
  itemsOf,
  mapNode,
  type Node,
  nodeAt,
  refuse,
  scalarNode,
  textAt,
  valueAt,
  withEntries,
} from './tree.ts';

export interface LoadOptions {
  /** Absolute paths. Later files override earlier ones. */
  readonly files: readonly string[];
  /** The project's name, if neither the files nor `COMPOSE_PROJECT_NAME` give one. */
  readonly name: string;
  /** The active profiles; `*` activates all. If the list is empty, `COMPOSE_PROFILES` applies. */
  readonly profiles: readonly string[];
  /** Absolute paths. The default is the `.env` beside the first file, if there is one. */
  readonly envFiles?: readonly string[] | undefined;
  /** The recipe's variables. They win over `shell`, which wins over the env files. */
  readonly variables: Readonly<Record<string, string>>;
  readonly shell: Readonly<Record<string, string | undefined>>;
  readonly warn: (text: string) => void;
}

/** Further warnings are not reported. */
const maxWarnings = 100;

/** @throws BuildError that names file, line, key and the correction. */
export async function loadProject(options: LoadOptions): Promise<LoadedProject> {
  const [first] = options.files;
  if (first === undefined) throw new BuildError('recipe', 'No Compose file is named: name at least one.');
  const shellVariables = new Set<string>();
  const unnamed = await openContext(path.dirname(first), options, shellVariables);
  let documents: Node[] = [];
  for (const file of options.files) documents = documents.concat(await readDocuments({ file }, unnamed));
  if (documents.length === 0)
    throw refuse({ file: path.basename(first) }, 'the file is empty: begin it with "services:"');
  const name = chooseName(documents, options.name, unnamed);
  const context: Context = {
    ...unnamed,
    lookUp: (variable) => (variable === 'COMPOSE_PROJECT_NAME' ? name : unnamed.lookUp(variable)),
  };
  const combined = await combineDocuments(documents, context, [first]);
  const services = await selectServices(combined, options.profiles, context);
  const active = withEntries(combined, { name: scalarNode(name, combined.origin), services });
  const tree = withEntries(active, selectResources(active, name));
  return {
    // The rules in `forms/` have checked each type that the model names.
    project: toPlain(tree) as ComposeProject,
    directory: context.directory,
    placeOf: (keys) => placeOf(tree, keys),
    isFromVariable: (keys) => isFromVariable(nodeAt(tree, ...keys)),
    shellVariables: [...shellVariables].sort(),
    envFiles: context.envFiles,
  };
}

/** Returns the file that Compose would choose in this folder, and its override file. */
export async function findComposeFiles(folder: string): Promise<string[]> {
  const findFirst = async (names: readonly string[]): Promise<string[]> => {
    for (const name of names)
      if (await isPresent(path.resolve(folder, name))) return [path.resolve(folder, name)];
    return [];
  };
  const main = await findFirst(['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml']);
  if (main.length === 0) return [];
  const overrides = ['compose', 'docker-compose'].flatMap((stem) => [
    `${stem}.override.yml`,
    `${stem}.override.yaml`,
  ]);
  return [...main, ...(await findFirst(overrides))];
}

/** Reads the env files. The context adds each variable that it takes from the shell to `shellVariables`. */
async function openContext(
  root: string,
  options: LoadOptions,
  shellVariables: Set<string>,
): Promise<Context> {
  const [variables, shell] = [
    new Map(Object.entries(options.variables)),
    new Map(Object.entries(options.shell)),
  ];
  const warned = new Set<string>();
  const context: Context = {
    root,
    directory: root,
    count: startCounting(),
    texts: new Map(),
    envFiles: [],
    lookUp(name) {
      if (!variables.has(name) && shell.get(name) !== undefined) shellVariables.add(name);
      return variables.get(name) ?? shell.get(name);
    },
    warn(origin, problem) {
      if (warned.has(problem) || warned.size >= maxWarnings) return;
      warned.add(problem);
      options.warn(`${describeOrigin(origin)}: ${problem}`);
    },
  };
  const files = options.envFiles?.map((file) => ({ file })) ?? (await findDotEnv(root));
  const values = await readEnvFiles(files, context);
  context.envFiles.push(...files);
  return { ...context, lookUp: (name) => context.lookUp(name) ?? values.get(name)?.value };
}

function chooseName(documents: readonly Node[], fallBack: string, context: Context): string {
  const written = documents
    .map((document) => nodeAt(document, 'name'))
    .findLast((node) => node && !isNull(node));
  const normalize = (name = '') =>
    name
      .toLowerCase()
      .replace(/[^a-z\d_-]/g, '')
      .replace(/^[_-]+/, '');
  const own = () =>
    written && written.tag !== 'reset' ? textOf(interpolateTree(written, context), context) : '';
  return (
    normalize(context.lookUp('COMPOSE_PROJECT_NAME')) || normalize(own()) || normalize(fallBack) || 'default'
  );
}

/** Returns the services of the active profiles, completed and checked. */
async function selectServices(project: Node, chosen: readonly string[], context: Context): Promise<Node> {
  const section = nodeAt(project, 'services') ?? mapNode([], project.origin);
  const all = entriesOf(section);
  if (all.size === 0) throw refuse(section.origin, 'the project has no service: add one below "services:"');
  const names = chosen.length > 0 ? chosen : (context.lookUp('COMPOSE_PROFILES') ?? '').split(',');
  const profiles = new Set<string | undefined>(names.map((name) => name.trim()));
  const active = new Map<string, Node>();
  for (const [name, service] of all) {
    const own = itemsOf(nodeAt(service, 'profiles'));
    if (own.length === 0 || profiles.has('*') || own.some((profile) => profiles.has(textAt(profile))))
      active.set(name, await addEnvFiles(name, completeService(service), context));
  }
  if (active.size === 0) context.warn(section.origin, 'no service is active: choose one of their profiles');
  checkServices(active, all);
  return mapNode(active, section.origin);
}

function toPlain(node: Node): unknown {
  if (node.kind === 'list') return node.items.map(toPlain);
  if (node.kind === 'scalar') return node.value;
  // `fromEntries` makes `__proto__` an ordinary key.
  return Object.fromEntries([...node.entries].map(([name, value]) => [name, toPlain(value)]));
}

/** The words of a command share one template, and only some of them differ from it. */
function isFromVariable(node: Node | undefined): boolean {
  const template = node?.origin.template;
  return (
    template !== undefined &&
    node?.kind === 'scalar' &&
    !template.split(/[\s"']+/).includes(String(node.value))
  );
}

function placeOf(tree: Node, keys: KeyPath): string {
  let node = tree;
  for (const key of keys) {
    const next = nodeAt(node, key);
    if (next === undefined) break;
    node = next;
  }
  return describeOrigin(node.origin);
}

/** Replaces a service's `env_file` and `label_file` by their values. The service's own values win. */
async function addEnvFiles(key: string, service: Node, context: Context): Promise<Node> {
  const envFiles = [];
  for (const item of itemsOf(nodeAt(service, 'env_file'))) {
    const file = textAt(item, 'path')!;
    if (valueAt(item, 'required') === false && !(await isPresent(file))) continue;
    context.envFiles.push({ file, service: key });
    envFiles.push({ file, origin: nodeAt(item, 'path')!.origin, isRaw: textAt(item, 'format') === 'raw' });
  }
  const lookUp = (name: string) => context.lookUp(name) ?? textAt(service, 'environment', name);
  const labelFiles = itemsOf(nodeAt(service, 'label_file')).map((item) => ({
    file: textAt(item)!,
    origin: item.origin,
  }));
  const below = (field: string, values: ReadonlyMap<string, Node>): Node | undefined => {
    const own = nodeAt(service, field);
    return values.size === 0 ? own : mapNode([...values, ...entriesOf(own)], (own ?? service).origin);
  };
  return withEntries(service, {
    environment: below('environment', await readEnvFiles(envFiles, { ...context, lookUp })),
    labels: below('labels', await readEnvFiles(labelFiles, { ...context, lookUp: () => undefined })),
    env_file: undefined,
    label_file: undefined,
  });
}
