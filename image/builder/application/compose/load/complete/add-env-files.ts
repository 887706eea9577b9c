/** Replaces a service's `env_file` and `label_file` by their values. The service's own values win. */
import type { Context } from '../context.ts';
import { isPresent, readEnvFiles } from '../read/read-files.ts';
import { entriesOf, itemsOf, mapNode, type Node, nodeAt, textAt, valueAt, withEntries } from '../tree.ts';

export async function addEnvFiles(key: string, service: Node, context: Context): Promise<Node> {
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
