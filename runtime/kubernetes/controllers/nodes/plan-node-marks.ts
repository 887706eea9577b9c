/**
 * Applies the labels and taints of a machine's configuration to its Node. Only changes of the configuration
 * are applied, so that a person or a controller can remove a taint for good. Pure.
 */

import * as z from 'zod';
import { defineRecord } from '../../../base/records/record.ts';
import type { NodeObject } from '../../api/objects/object-bytes.ts';
import { decodeFromOrNull, entryFor } from '../../client/object-records.ts';
import { refIn, resources } from '../../client/object-ref.ts';
import type { Write } from '../../client/writes.ts';

const marksSchema = z.object({
  labels: z.record(z.string(), z.string()),
  taints: z.array(z.object({ key: z.string(), value: z.string().optional(), effect: z.string() })),
});
export type NodeMarks = z.infer<typeof marksSchema>;
type Taint = NodeMarks['taints'][number];

const none: NodeMarks = { labels: {}, taints: [] };

export const appliedMarksRecord = defineRecord({
  title: 'the labels and taints that were applied last',
  place: { annotation: 'Node trivet-applied-settings' },
  version: 1,
  schema: marksSchema,
  empty: null,
  whenDamaged: 'useEmpty',
});

export function planNodeMarks(node: NodeObject, wanted: NodeMarks = none): readonly Write[] {
  const applied = decodeFromOrNull(node, appliedMarksRecord) ?? none;
  const labels = Object.keys({ ...applied.labels, ...wanted.labels })
    .filter((key) => applied.labels[key] !== wanted.labels[key])
    .map((key) => [key, wanted.labels[key] ?? null]);
  const added = without(wanted.taints, applied.taints);
  const changed = [...added, ...without(applied.taints, wanted.taints)];
  if (labels.length === 0 && changed.length === 0) return [];
  const present = node.spec?.taints ?? [];
  const kept = present.filter((taint) => !changed.some((one) => isSameKind(one, taint)));
  const metadata = {
    resourceVersion: node.metadata.resourceVersion,
    labels: Object.fromEntries(labels),
    annotations: entryFor(appliedMarksRecord, wanted),
  };
  const body = { metadata, spec: { taints: [...kept, ...added] } };
  return [{ kind: 'patch', ref: refIn(resources.nodes, node.metadata), patch: { kind: 'merge', body } }];
}

function without(taints: readonly Taint[], others: readonly Taint[]): readonly Taint[] {
  return taints.filter((taint) => !others.some((one) => isSameKind(one, taint) && one.value === taint.value));
}

function isSameKind(a: Taint, b: Taint): boolean {
  return a.key === b.key && a.effect === b.effect;
}
