/**
 * Combines the documents of a project into one tree: interpolates each, expands its short forms, adds what
 * it includes and extends, and merges it over the earlier ones.
 */
import path from 'node:path';
import type { Context } from '../context.ts';
import { project, resourceSections } from '../forms/project.ts';
import { maxChainLength } from '../limits.ts';
import { interpolateTree } from '../read/interpolate.ts';
import { type FileReference, findDotEnv, readDocuments, readEnvFiles } from '../read/read-files.ts';
import {
  itemsOf,
  mapNode,
  mapValues,
  type Node,
  nodeAt,
  refuse,
  textAt,
  withDefaults,
  withEntries,
} from '../tree.ts';
import { extendServices } from './extend-services.ts';
import { merge, withoutTags } from './merge.ts';

/**
 * @param documents at least one
 * @param chain the absolute paths of the files that include these documents, and of their own first file
 */
export async function combineDocuments(
  documents: readonly Node[],
  context: Context,
  chain: readonly string[],
): Promise<Node> {
  let combined: Node | undefined;
  for (const document of documents) {
    const own = project(interpolateTree(document, context), context);
    let included: Node | undefined;
    for (const include of itemsOf(nodeAt(own, 'include')))
      included = merge(included, await loadInclude(include, context, chain), context);
    const whole = merge(included, withEntries(own, { include: undefined }), context);
    combined = merge(combined, await extendServices(whole, context), context);
  }
  return withBuildContexts(withoutTags(combined!, context), context.directory);
}

/** An included project has its own directory and `.env`. The including project's variables win. */
async function loadInclude(include: Node, outer: Context, chain: readonly string[]): Promise<Node> {
  const files = referencesIn(nodeAt(include, 'path'));
  const first = files[0]?.file;
  if (first === undefined) throw refuse(include.origin, '"path" is empty: name a Compose file');
  if (chain.includes(first))
    throw refuse(
      include.origin,
      'this file includes itself, directly or through others: remove one "include"',
    );
  if (chain.length > maxChainLength)
    throw refuse(include.origin, `more than ${maxChainLength} files include each other: shorten the chain`);
  const directory = textAt(include, 'project_directory') ?? path.dirname(first);
  const envFiles = referencesIn(nodeAt(include, 'env_file'));
  const values = await readEnvFiles(envFiles.length > 0 ? envFiles : await findDotEnv(directory), outer);
  const context = {
    ...outer,
    directory,
    lookUp: (name: string) => outer.lookUp(name) ?? values.get(name)?.value,
  };
  let documents: Node[] = [];
  for (const file of files) documents = documents.concat(await readDocuments(file, context));
  if (documents.length === 0) return mapNode([], include.origin);
  const combined = await combineDocuments(documents, context, [...chain, first]);
  const sections = ['services', 'models', ...resourceSections].map((key) => [key, nodeAt(combined, key)]);
  return withEntries(mapNode([], include.origin), Object.fromEntries(sections));
}

function referencesIn(list: Node | undefined): FileReference[] {
  return itemsOf(list).map((item) => ({ file: textAt(item)!, origin: item.origin }));
}

/** The default context is set here, because each included project has its own directory. */
function withBuildContexts(combined: Node, directory: string): Node {
  const services = nodeAt(combined, 'services');
  const complete = (service: Node): Node => {
    const build = nodeAt(service, 'build');
    return build ? withEntries(service, { build: withDefaults(build, { context: directory }) }) : service;
  };
  return withEntries(combined, { services: services && mapValues(services, complete) });
}
