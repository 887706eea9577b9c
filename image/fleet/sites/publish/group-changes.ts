/** Groups the sites whose changes read the same. Pure. */

interface Changed {
  readonly site: string;
  readonly changes: readonly string[];
}

/** A Compose project's Secrets and ConfigMaps have a hash in their names, which differs between sites. */
const hashedName = /^([+-]) ((?:Secret|ConfigMap) \S+-)[0-9a-f]{8,10}$/;

export function groupChanges(all: readonly Changed[]) {
  const plain = all.map(({ site, changes }) => ({ site, changes: withoutHashes(changes) }));
  return [...Map.groupBy(plain, ({ changes }) => changes.toSorted().join()).values()].map((same) => ({
    sites: same.map(({ site }) => site),
    changes: same[0]!.changes,
  }));
}

/** An object that only gets another hash counts as changed. */
function withoutHashes(changes: readonly string[]): readonly string[] {
  const lines = new Set(changes.map((line) => line.replace(hashedName, '$1 $2*')));
  const isReplaced = (title: string) => lines.has(`+ ${title}`) && lines.has(`- ${title}`);
  return [
    ...new Set(
      [...lines].map((line) =>
        line.endsWith('-*') && isReplaced(line.slice(2)) ? `~ ${line.slice(2)}` : line,
      ),
    ),
  ];
}
