/**
 * The revisions of a DaemonSet or StatefulSet: one ControllerRevision for each template that it had. `kubectl
 * rollout history` and `undo` read them. (pkg/controller/history, pkg/controller/daemon/update.go) Pure.
 */
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import { isDeleted } from '../../api/objects/object-state.ts';
import type {
  ControllerRevision,
  DaemonSet,
  StatefulSet,
} from '../../api/schemas/generated/types/api-apps-v1.ts';
import type { PodTemplateSpec } from '../../api/schemas/generated/types/api-core-v1.ts';
import { referenceTo } from '../../client/machinery/ownership.ts';
import { resources } from '../../client/object-ref.ts';
import { removalOf, type Write } from '../../client/writes.ts';
import { canonical, isSameTemplate, templateHash } from './pod-template.ts';

/** The label that names the revision from which a pod was made. */
export const revisionLabel = 'controller-revision-hash';

export interface TemplateRevisions {
  /** The newest revision with the current template; null if it does not exist yet. */
  readonly current: ApiObject | null;
  readonly old: readonly ApiObject[];
}

export function findRevisions(
  set: ApiObject,
  revisions: readonly ObjectLike<ControllerRevision>[],
): TemplateRevisions {
  const template = templateOf(set);
  const newestFirst = revisions.toSorted((a, b) => Number(b.revision ?? 0) - Number(a.revision ?? 0));
  const current = newestFirst.find((one) => isRevisionOf(one, template)) ?? null;
  return { current, old: newestFirst.filter((one) => one !== current) };
}

export function isRevisionOf(revision: ObjectLike<ControllerRevision>, template: PodTemplateSpec): boolean {
  return isSameTemplate(storedTemplateOf(revision), template, '');
}

/** The API server does not validate the `data` of a revision. `revisionObject` writes it in this form. */
export function storedTemplateOf({ data }: ObjectLike<ControllerRevision>): PodTemplateSpec {
  const patch = data as { spec?: { template?: PodTemplateSpec & { $patch?: string } } } | undefined;
  const { $patch: _, ...template } = patch?.spec?.template ?? {};
  return template;
}

/** The hash in the label of this revision's pods. */
export function hashOf({ metadata }: ApiObject): string {
  return metadata.labels?.[revisionLabel] ?? metadata.name ?? '';
}

/** Creates the revision of the current template, or makes it the newest one again after an undo. */
export function planRevision(set: ApiObject, { current, old }: TemplateRevisions): readonly Write[] {
  const of = resources.controllerRevisions;
  const revision = Math.max(0, ...old.map((one) => Number(one.revision ?? 0))) + 1;
  if (current === null) return [{ kind: 'create', of, object: revisionObject(set, revision) }];
  if (Number(current.revision ?? 0) >= revision) return [];
  return [{ kind: 'update', of, object: { ...current, revision } }];
}

/** Deletes the oldest revisions beyond the history limit, except those that still have pods. */
export function planOldRevisions(
  set: ObjectLike<DaemonSet | StatefulSet>,
  { old }: TemplateRevisions,
  hashesInUse: ReadonlySet<string>,
): readonly Write[] {
  const { revisionHistoryLimit = 10 } = set.spec ?? {};
  const unused = old.filter((one) => !hashesInUse.has(hashOf(one)) && !isDeleted(one));
  const surplus = Math.max(0, old.length - revisionHistoryLimit);
  return unused
    .toReversed()
    .slice(0, surplus)
    .map((one) => removalOf(resources.controllerRevisions, one));
}

function revisionObject(set: ObjectLike<DaemonSet | StatefulSet>, revision: number): ApiObject {
  const { name = '', namespace = '', annotations } = set.metadata;
  const template = templateOf(set);
  const hash = templateHash(template, set.status?.collisionCount ?? 0);
  return {
    kind: 'ControllerRevision',
    apiVersion: 'apps/v1',
    metadata: {
      name: `${name}-${hash}`,
      namespace,
      labels: { ...template.metadata?.labels, [revisionLabel]: hash },
      ...(annotations === undefined ? {} : { annotations }),
      ownerReferences: [referenceTo(set)],
    },
    data: { spec: { template: patchOf(template) } },
    revision,
  };
}

/**
 * Returns the patch that a revision stores. `kubectl rollout undo` applies it to the DaemonSet. Before that,
 * kubectl compares the patch with the current template as text. So the patch must look as Go would write it:
 * with the same field order.
 */
function patchOf(template: PodTemplateSpec): object {
  const { metadata = {}, ...others } = canonical(template) as PodTemplateSpec;
  const fields = Object.entries(metadata);
  const sorted = Object.fromEntries(fields.sort(([a], [b]) => (a < b ? -1 : 1)));
  return { $patch: 'replace', metadata: sorted, ...others };
}

function templateOf(set: ObjectLike<DaemonSet | StatefulSet>): PodTemplateSpec {
  return set.spec?.template ?? {};
}
