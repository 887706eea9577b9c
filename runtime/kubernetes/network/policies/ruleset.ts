/** The content of the policies' nftables table, and the commands that turn one content into another. Pure. */
import { hash } from 'node:crypto';

export interface Chain {
  /** Only for a base chain, such as `forward priority 0`. */
  readonly hook?: string;
  readonly rules: readonly string[];
}

export interface NamedSet {
  /** `KEY`, or `KEY : VALUE` for a map. The elements have the same form. */
  readonly type: string;
  readonly elements: ReadonlySet<string>;
}

export interface Ruleset {
  readonly chains: ReadonlyMap<string, Chain>;
  readonly sets: ReadonlyMap<string, NamedSet>;
}

export const table = 'inet trivet-policies';
export const deletion = `add table ${table}\ndelete table ${table}\n`;
export const noRules: Ruleset = { chains: new Map(), sets: new Map() };

/** Returns a name that depends only on `identity`, so that no text of a user becomes a name. */
export function nameOf(prefix: string, identity: unknown): string {
  return `${prefix}-${hash('sha256', JSON.stringify(identity)).slice(0, 32)}`;
}

/**
 * Returns one transaction for `nft`; '' if nothing has changed. Base chains are never replaced, so each
 * packet meets either the old rules or the new ones.
 * @param before null if the content of the kernel's table is unknown
 */
export function changesText(before: Ruleset | null, next: Ruleset): string {
  if (next.chains.size === 0) return before?.chains.size === 0 ? '' : deletion;
  const old = before ?? noRules;
  const changed = [...next.chains].filter(
    ([name, { rules }]) => old.chains.get(name)?.rules.join('\n') !== rules.join('\n'),
  );
  const unused = onlyIn(old.chains, next.chains);
  const lines = [
    ...(old.chains.size === 0 ? [`add table ${table}`, `flush table ${table}`] : []),
    ...onlyIn(next.chains, old.chains).map(
      ([name, { hook }]) => `add chain ${table} ${name}${hook ? ` { type filter hook ${hook}; }` : ''}`,
    ),
    // An earlier run of the agent may have left a set of this name.
    ...onlyIn(next.sets, old.sets).flatMap(([name, set]) => [
      `add ${kindOf(set)} ${table} ${name} { type ${set.type}; }`,
      `flush ${kindOf(set)} ${table} ${name}`,
    ]),
    ...[...changed, ...unused].map(([name]) => `flush chain ${table} ${name}`),
    ...changed.flatMap(([name, { rules }]) => rules.map((rule) => `add rule ${table} ${name} ${rule}`)),
    ...[...next.sets].flatMap(([name, set]) => elementChanges(name, old.sets.get(name), set)),
    ...unused.map(([name]) => `delete chain ${table} ${name}`),
    ...onlyIn(old.sets, next.sets).map(([name, set]) => `delete ${kindOf(set)} ${table} ${name}`),
  ];
  return lines.map((line) => `${line}\n`).join('');
}

function elementChanges(name: string, old: NamedSet | undefined, next: NamedSet): readonly string[] {
  const removed = [...(old?.elements ?? [])].filter((element) => !next.elements.has(element));
  const keys = removed.map((element) => element.replace(/ : .*/, ''));
  const added = [...next.elements].filter((element) => !old?.elements.has(element));
  const command = (verb: string, elements: readonly string[]) =>
    elements.length === 0 ? [] : [`${verb} element ${table} ${name} { ${elements.join(', ')} }`];
  return [...command('delete', keys), ...command('add', added)];
}

function onlyIn<Value>(one: ReadonlyMap<string, Value>, other: ReadonlyMap<string, Value>) {
  return [...one].filter(([name]) => !other.has(name));
}

function kindOf({ type }: NamedSet): string {
  return type.includes(' : ') ? 'map' : 'set';
}
