/**
 * The values that a container can read about its own pod, as environment variables or files. (pkg/fieldpath,
 * pkg/api/v1/resource) Pure.
 */

import { nanosOf } from '../../api/quantities.ts';
import type { Container, Pod, ResourceFieldSelector } from '../../api/schemas/generated/types/api-core-v1.ts';

/** Facts about a pod that only its node knows. */
export interface PodContext {
  readonly hostAddresses: readonly string[];
  readonly podAddresses: readonly string[];
  /**
   * How much of the node's resources pods may use. A container without a limit reads these amounts as its
   * limit.
   */
  readonly allocatable: Readonly<Record<string, string>>;
}

/** Returns the value of a field such as `metadata.name` or `metadata.labels['app']`; '' if it is missing. */
export function fieldValue({ metadata, spec }: Pod, fieldPath: string, around: PodContext): string {
  const [, path = fieldPath, key] = /^([^[]+)\['(.*)'\]$/s.exec(fieldPath) ?? [];
  switch (path) {
    case 'metadata.name':
      return metadata?.name ?? '';
    case 'metadata.namespace':
      return metadata?.namespace ?? '';
    case 'metadata.uid':
      return metadata?.uid ?? '';
    case 'metadata.labels':
      return textOf(metadata?.labels, key);
    case 'metadata.annotations':
      return textOf(metadata?.annotations, key);
    case 'spec.nodeName':
      return spec?.nodeName ?? '';
    case 'spec.serviceAccountName':
      return spec?.serviceAccountName ?? '';
    case 'status.hostIP':
      return around.hostAddresses[0] ?? '';
    case 'status.hostIPs':
      return around.hostAddresses.slice(0, 2).join(',');
    case 'status.podIP':
      return around.podAddresses[0] ?? '';
    case 'status.podIPs':
      return around.podAddresses.join(',');
    default:
      return '';
  }
}

/** Returns the value of a key. Without a key, returns all values, each in a line `key="value"`. */
function textOf(texts: Readonly<Record<string, string>> = {}, key: string | undefined): string {
  if (key !== undefined) return Object.hasOwn(texts, key) ? (texts[key] ?? '') : '';
  return Object.keys(texts)
    .toSorted()
    .map((name) => `${name}=${JSON.stringify(texts[name])}`)
    .join('\n');
}

/** Returns the amount of a resource such as `limits.memory`, divided by `divisor` and rounded up. */
export function resourceValue(
  { resources = {} }: Pick<Container, 'resources'>,
  { resource, divisor }: ResourceFieldSelector,
  { allocatable }: PodContext,
): string {
  const [, kind, name = ''] = /^([^.]*)\.(.*)$/s.exec(resource) ?? [];
  const amounts = (kind === 'limits' ? resources.limits : resources.requests) ?? {};
  const amount =
    nanosOf(amounts[name]) ||
    (kind === 'limits' && !name.startsWith('hugepages-') ? nanosOf(allocatable[name]) : 0n);
  const parts = nanosOf(divisor ?? '0') || nanosOf('1');
  return String((amount + parts - 1n) / parts);
}
