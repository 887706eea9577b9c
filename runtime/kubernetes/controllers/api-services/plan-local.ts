/**
 * The APIServices for the group-versions that this server serves itself: built-in ones, and those of
 * CustomResourceDefinitions. APIServices that a user created are not changed.
 * (k8s.io/kube-aggregator/pkg/controllers/autoregister, pkg/controlplane/controller/crdregistration) Pure.
 */
import { isDeepStrictEqual } from 'node:util';
import type { ApiObject, ObjectLike } from '../../api/objects/object-bytes.ts';
import type { CustomResourceDefinition } from '../../api/schemas/generated/types/apiextensions-v1.ts';
import type { APIService } from '../../api/schemas/generated/types/apiregistration-v1.ts';
import { customPriority, localPriority } from '../../apiserver/aggregation/local-priorities.ts';
import { resources } from '../../client/object-ref.ts';
import { removalOf, type Write } from '../../client/writes.ts';

export interface ObservedLocal {
  /** null if it does not exist */
  readonly existing: ObjectLike<APIService> | null;
  /** null if this server does not serve the group-version */
  readonly wanted: ApiObject | null;
}

const managedKey = 'kube-aggregator.kubernetes.io/automanaged';

interface GroupVersionName {
  readonly group: string;
  readonly version: string;
}

/**
 * The APIServices that should exist, by name.
 * @param definitions CustomResourceDefinitions
 */
export function wantedLocalServices(
  builtIn: readonly GroupVersionName[],
  definitions: readonly ObjectLike<CustomResourceDefinition>[],
): ReadonlyMap<string, ApiObject> {
  const all = new Map<string, ApiObject>();
  const put = (name: GroupVersionName, priority: typeof customPriority, label: string): void => {
    const object = localService(name, priority, label);
    all.set(object.metadata.name ?? '', object);
  };
  for (const one of definitions.flatMap(versionsOf)) put(one, customPriority, 'true');
  // `localPriority` returns null for the group apiregistration.k8s.io, because that group has no APIService.
  for (const one of builtIn) {
    const priority = localPriority(one.group, one.version);
    if (priority !== null) put(one, priority, 'onstart');
  }
  return all;
}

/** The names of the APIServices that exist because of a CustomResourceDefinition. */
export function namesOfDefinition(definition: ObjectLike<CustomResourceDefinition>): readonly string[] {
  return versionsOf(definition).map(({ group, version }) => `${version}.${group}`);
}

/** Returns the part of a definition that this file reads. Its schemas can need megabytes. */
export function withoutSchemas(definition: ObjectLike<CustomResourceDefinition>): ApiObject {
  const {
    kind,
    apiVersion,
    metadata: { annotations, ...metadata },
  } = definition;
  const versions = versionsOf(definition).map(({ version }) => ({ name: version, served: true }));
  return { kind, apiVersion, metadata, spec: { group: definition.spec?.group ?? '', versions } };
}

function versionsOf(definition: ObjectLike<CustomResourceDefinition>): readonly GroupVersionName[] {
  const group = definition.spec?.group ?? '';
  const served = (definition.spec?.versions ?? []).filter((one) => one.served);
  return served.map((one) => ({ group, version: one.name }));
}

function localService(
  { group, version }: GroupVersionName,
  priority: typeof customPriority,
  label: string,
): ApiObject {
  const priorities = { groupPriorityMinimum: priority.group, versionPriority: priority.version };
  return {
    kind: 'APIService',
    apiVersion: 'apiregistration.k8s.io/v1',
    metadata: { name: `${version}.${group}`, labels: { [managedKey]: label } },
    spec: { ...(group === '' ? {} : { group }), version, ...priorities },
  };
}

export function planLocalService({ existing, wanted }: ObservedLocal): readonly Write[] {
  const of = resources.apiServices;
  if (existing === null) return wanted === null ? [] : [{ kind: 'create', of, object: wanted }];
  if (!existing.metadata.labels?.[managedKey]) return [];
  if (wanted === null) return existing.spec?.service !== undefined ? [] : [removalOf(of, existing)];
  if (isDeepStrictEqual(withoutEmpty(existing.spec), withoutEmpty(wanted.spec))) return [];
  return [{ kind: 'update', of, object: { ...existing, spec: wanted.spec } }];
}

function withoutEmpty(spec: unknown): object {
  return Object.fromEntries(
    Object.entries(spec ?? {}).filter(([, value]) => value !== '' && value !== undefined),
  );
}
