/** Finds out from a task's commands and variables whether it connects to a workload. Pure. */
import { listAt, objectAt, stringAt, stringsAt, textEntriesAt } from '../../api/objects/read-path.ts';
import { templateOf } from './claim-use.ts';

/**
 * Whether the task names a Service of the workload as a host. A text that the workload has too does not
 * count, because a migration often gets all settings of its application, including its own address.
 */
export function callsWorkload(task: unknown, workload: unknown, services: readonly unknown[]): boolean {
  const labels = objectAt(templateOf(workload), 'metadata', 'labels');
  const shared = new Set(textsOf(workload));
  const texts = textsOf(task).filter((text) => !shared.has(text));
  return services.some((service) => {
    const selector = textEntriesAt(service, 'spec', 'selector');
    if (selector.length === 0 || selector.some(([key, value]) => labels[key] !== value)) return false;
    const pattern = hostPattern(service);
    return pattern !== null && texts.some((text) => pattern.test(text));
  });
}

function textsOf(object: unknown): readonly string[] {
  return ['initContainers', 'containers']
    .flatMap((list) => listAt(templateOf(object), 'spec', list))
    .flatMap((one) => [
      [...stringsAt(one, 'command'), ...stringsAt(one, 'args')].join(' '),
      ...listAt(one, 'env').map((variable) => `${stringAt(variable, 'name')}=${stringAt(variable, 'value')}`),
    ]);
}

/** The name alone proves nothing, because programs and folders often have the name of their Service. */
function hostPattern(service: unknown): RegExp | null {
  const name = stringAt(service, 'metadata', 'name');
  const namespace = stringAt(service, 'metadata', 'namespace') || 'default';
  if (!/^[\w-]+$/.test(name + namespace)) return null;
  const forms = [
    `((?<!file|sqlite3?)://|@|(-h|-z|host|hostname|server|addr|address)[= ]["']?)${name}(?![\\w.-])`,
    `(?<![\\w/-])${name}(:\\d{2}|\\.${namespace}(?![\\w-]))`,
    `://${name}\\.${namespace}(?![\\w-])`,
  ];
  return new RegExp(forms.join('|'), 'i');
}
