/**
 * Applies the labels and taints of a machine's configuration to its Node. Only changes of the configuration
 * are applied, so that a person or a controller can remove a taint for good. Pure.
 */
import * as z from 'zod';
import type { ApiObject } from '../../api/objects/object-bytes.ts';
import { listAt, stringAt } from '../../api/objects/read-path.ts';
import { refIn, resources } from '../../client/object-ref.ts';
import type { Write } from '../../client/writes.ts';

const marksSchema = z.object({
  labels: z.record(z.string(), z.string()),
  taints: z.array(z.object({ key: z.string(), value: z.string().optional(), effect: z.string() })),
});
export type NodeMarks = z.infer<typeof marksSchema>;
type Taint = NodeMarks['taints'][number];

/** The annotation with the labels and taints that were applied last. */
const appliedAnnotation = 'trivet-applied-settings';
const none: NodeMarks = { labels: {}, taints: [] };

export function planNodeMarks(node: ApiObject, wanted: NodeMarks = none): readonly Write[] {
  const applied = readApplied(node);
  const labels = Object.keys({ ...applied.labels, ...wanted.labels })
    .filter((key) => applied.labels[key] !== wanted.labels[key])
    .map((key) => [key, wanted.labels[key] ?? null]);
  const added = without(wanted.taints, applied.taints);
  const changed = [...added, ...without(applied.taints, wanted.taints)];
  if (labels.length === 0 && changed.length === 0) return [];
  const present = listAt(node, 'spec', 'taints') as readonly Taint[];
  const kept = present.filter((taint) => !changed.some((one) => isSameKind(one, taint)));
  const metadata = {
    resourceVersion: node.metadata.resourceVersion,
    labels: Object.fromEntries(labels),
    annotations: { [appliedAnnotation]: JSON.stringify(wanted) },
  };
  const body = { metadata, spec: { taints: [...kept, ...added] } };
  return [{ kind: 'patch', ref: refIn(resources.nodes, node.metadata), patch: { kind: 'merge', body } }];
}

function readApplied({ metadata }: ApiObject): NodeMarks {
  try {
    return marksSchema.parse(JSON.parse(stringAt(metadata, 'annotations', appliedAnnotation)));
  } catch {
    return none;
  }
}

function without(taints: readonly Taint[], others: readonly Taint[]): readonly Taint[] {
  return taints.filter((taint) => !others.some((one) => isSameKind(one, taint) && one.value === taint.value));
}

function isSameKind(a: Taint, b: Taint): boolean {
  return a.key === b.key && a.effect === b.effect;
}
