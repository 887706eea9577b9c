/** Makes the claims of a project, and finds the pods that their claims tie to one machine. Pure. */
import { keepAnnotation } from '../../../../../runtime/components/manifests/plan/kept-fields.ts';
import { objectName } from '../../../../../runtime/kubernetes/api/compose-names.ts';
import { growAnnotation } from '../../../../../runtime/kubernetes/api/objects/class-marks.ts';
import { enforceAnnotation } from '../../../../../runtime/kubernetes/controllers/volumes/local-state.ts';
import { externalAnnotation } from '../../consistency/application.ts';
import type { Conversion } from './conversion.ts';
import type { PodGroup } from './pod-groups.ts';
import type { Claim, Mount } from './sources.ts';

/** A local claim reserves no room, and Docker has no limit. A replicated one reserves its size twice. */
const [localSize, firstSize] = ['1Ti', '2Gi'];
/** The volume grows if it is replicated, and has no limit if it is local. */
const unlimited = { [growAnnotation]: 'true', [enforceAnnotation]: 'false' };

export function claimsIn(mounts: readonly Mount[]): readonly Claim[] {
  return [...new Set(mounts.flatMap(({ source }) => (source.kind === 'claim' ? source : [])))];
}

/** Null leaves the choice to the site. The field is then still there, so that a claim can keep its value. */
export function classOf({ settings }: Claim, { site }: Conversion): string | null {
  return settings.class ?? (site.hasStorage ? 'replicated' : null);
}

export function addClaim(conversion: Conversion, claim: Claim): void {
  const { at, name, settings } = claim;
  const storageClassName = classOf(claim, conversion);
  const storage = settings.size ?? (storageClassName === 'local' ? localSize : firstSize);
  const grows = !settings.size && (storageClassName ?? 'replicated') === 'replicated';
  // The defaults depend on the recipe's addons. They must not change a claim that exists.
  const kept = ['spec.storageClassName', ...(settings.size ? [] : ['spec.resources.requests.storage'])];
  conversion.add(
    at,
    'v1',
    'PersistentVolumeClaim',
    { name, annotations: { [keepAnnotation]: kept.join(', '), ...(grows && unlimited) } },
    { spec: { storageClassName, accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } } },
  );
}

/**
 * Reports the external volumes among a pod's mounts that nothing makes. Returns the annotation that keeps the
 * check of manifests from reporting them again, with advice that a Compose file cannot follow.
 */
export function reportMissingClaims(conversion: Conversion, mounts: readonly Mount[]): object {
  if (!conversion.site.hasOnlyProject) return {};
  const names = mounts.flatMap(({ written: { type, source = '' } }) => {
    const volume = type === 'volume' ? conversion.project.volumes[source] : undefined;
    if (!volume?.external || conversion.has('PersistentVolumeClaim', objectName(volume.name))) return [];
    conversion.warn(
      ['volumes', source, 'external'],
      `nothing in the recipe makes the PVC ${objectName(volume.name)}, so its services would not start. Remove this key, and Trivet makes it.`,
    );
    return objectName(volume.name);
  });
  return names.length === 0 ? {} : { [externalAnnotation]: [...new Set(names)].join(', ') };
}

/**
 * Returns the pods that share claims with a pod, directly or through others, if these have several claims.
 * Two such claims could otherwise begin on different machines, and a pod that needs both would never start.
 */
export function tiedGroups(
  claims: ReadonlyMap<PodGroup, readonly Claim[]>,
): ReadonlyMap<PodGroup, readonly PodGroup[]> {
  const uses = [...claims].flatMap(([group, own]) => own.map((claim) => ({ group, claim })));
  const users = Map.groupBy(uses, ({ claim }) => claim);
  const tied = new Map<PodGroup, readonly PodGroup[]>();
  for (const first of claims.keys()) {
    if (tied.has(first)) continue;
    const [groups, seen] = [new Set([first]), new Set<Claim>()];
    for (const group of groups)
      for (const claim of claims.get(group)!)
        if (!seen.has(claim)) {
          seen.add(claim);
          for (const use of users.get(claim)!) groups.add(use.group);
        }
    const all = groups.size > 1 && seen.size > 1 ? [...groups] : [];
    for (const group of groups) tied.set(group, all);
  }
  return tied;
}

export function fillersOf(
  mounts: ReadonlyMap<string, readonly Mount[]>,
): ReadonlyMap<Claim, readonly string[]> {
  const uses = [...mounts].flatMap(([key, own]) =>
    claimsIn(own.filter(({ written }) => written.type === 'volume' && !written.volume?.nocopy)).map(
      (claim) => ({ key, claim }),
    ),
  );
  const byClaim = Map.groupBy(uses, ({ claim }) => claim);
  return new Map([...byClaim].map(([claim, same]) => [claim, same.map(({ key }) => key).sort()]));
}
