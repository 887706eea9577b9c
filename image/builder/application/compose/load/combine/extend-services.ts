/** Replaces `extends` by the keys of the service that it names (Compose specification, "extends"). */
import path from 'node:path';
import type { Context } from '../context.ts';
import { apply } from '../forms/rules.ts';
import { service as serviceRule } from '../forms/service.ts';
import { maxChainLength } from '../limits.ts';
import { interpolateTree } from '../read/interpolate.ts';
import { readDocuments } from '../read/read-files.ts';
import { entriesOf, type Node, nodeAt, refuse, showName, textAt, withEntries } from '../tree.ts';
import { merge, withoutTags } from './merge.ts';

/** Returns a service of one file in its long form; undefined if the file has no such service. */
type FindService = (name: string) => Node | undefined;

interface Extending {
  readonly context: Context;
  /** The other files that have been read, by absolute path. */
  readonly files: Map<string, FindService>;
}

/** @param document a document in its long form */
export async function extendServices(document: Node, context: Context): Promise<Node> {
  const services = nodeAt(document, 'services');
  if (services?.kind !== 'map') return document;
  const extending: Extending = { context, files: new Map() };
  const entries = new Map<string, Node>();
  for (const [name, service] of services.entries)
    entries.set(name, await extend(service, (other) => services.entries.get(other), [], extending));
  return withEntries(document, { services: { ...services, entries } });
}

async function extend(service: Node, own: FindService, chain: Node[], extending: Extending): Promise<Node> {
  const reference = nodeAt(service, 'extends');
  if (reference?.kind !== 'map') return service;
  if (chain.includes(service))
    throw refuse(
      reference.origin,
      'this service extends itself, directly or through others: remove one "extends"',
    );
  if (chain.length >= maxChainLength)
    throw refuse(
      reference.origin,
      `more than ${maxChainLength} services extend each other: shorten the chain`,
    );
  const file = nodeAt(reference, 'file');
  const find = textAt(file) === undefined ? own : await openFile(file!, extending);
  const name = textAt(reference, 'service')!;
  const base = find(name);
  if (base === undefined || base.tag === 'reset') {
    const shown = showName(name, nodeAt(reference, 'service')!.origin);
    const advice = find === own ? 'correct the name, or add "file"' : 'correct the name';
    throw refuse(reference.origin, `the file has no service ${shown}: ${advice}`);
  }
  const { context } = extending;
  const inherited = withoutTags(await extend(base, find, [...chain, service], extending), context);
  const merged = merge(
    inherited,
    { ...withEntries(service, { extends: undefined }), tag: undefined },
    context,
  );
  return { ...merged, origin: service.origin, tag: service.tag };
}

/** Only the services that are used are checked. Their paths are relative to their own file. */
async function openFile(reference: Node, { context, files }: Extending): Promise<FindService> {
  const file = textAt(reference)!;
  const known = files.get(file);
  if (known !== undefined) return known;
  const inFile = { ...context, directory: path.dirname(file) };
  const written = new Map<string, Node[]>();
  for (const document of await readDocuments({ file, origin: reference.origin }, context))
    for (const [name, service] of entriesOf(nodeAt(document, 'services'))) {
      if (!written.has(name)) written.set(name, []);
      written.get(name)!.push(service);
    }
  const expanded = new Map<string, Node>();
  const find: FindService = (name) => {
    for (const part of expanded.has(name) ? [] : (written.get(name) ?? []))
      expanded.set(
        name,
        merge(expanded.get(name), apply(serviceRule, interpolateTree(part, inFile), inFile), inFile),
      );
    return expanded.get(name);
  };
  files.set(file, find);
  return find;
}
