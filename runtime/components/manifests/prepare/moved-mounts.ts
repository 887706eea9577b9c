/** Finds the folders of a container that would no longer have their data. Pure. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { booleanAt, isSet, listAt, stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { podSpecOf } from '../../../kubernetes/controllers/writers/claim-use.ts';
import { subjectOf } from '../objects/workloads.ts';

/**
 * The release gives the path an `emptyDir`, or another `subPath` of the same claim. Or it mounts the claim
 * elsewhere. A new program may look there, but a typing mistake looks the same, and would lose all new files.
 */
export function findMovedMounts(before: readonly ApiObject[], after: readonly ApiObject[]) {
  const later = after.flatMap(mountsOf);
  const byPlace = new Map(later.map((one) => [one.place, one]));
  // A Job or an init container that sees the old folder can move its data.
  const seen = new Set(later.map(({ claim, subPath }) => `${claim} ${subPath}`));
  const byContainer = Map.groupBy(later, ({ container }) => container);
  const earlier = new Map(before.flatMap(mountsOf).map((one) => [one.place, one]));
  return [...earlier.values()].flatMap((old) => {
    const { place, path, claim, subPath, isWritten, workload } = old;
    if (claim === null || !isWritten || workload.kind === 'Job') return [];
    const finding = (successor: ApiObject, source: string) => ({
      subject: claim,
      successor,
      title: `${subjectOf(workload)} would get ${source} at ${path}, and not its data in ${claim}.`,
      advice: `Keep the earlier mount. To leave the data behind, add "${claim}" to the release’s rule "ignore".`,
    });
    const next = byPlace.get(place);
    const mounts = (byContainer.get(old.container) ?? []).filter((one) => one.claim === claim);
    const isCovered = mounts.some((one) => `${path}/`.startsWith(one.path.replace(/\/?$/, '/')));
    const moved = mounts.find((one) => one.subPath === subPath && !earlier.has(one.place));
    // An image's VOLUME puts a new claim at the path, so another source there proves nothing.
    if (moved !== undefined && !isCovered)
      return {
        ...finding(moved.workload, next === undefined ? 'no volume' : 'another volume'),
        advice: `Keep the earlier mount. If the program now looks in ${moved.path}, add "${claim}" to the release’s rule "ignore".`,
      };
    if (next === undefined) return [];
    if (seen.has(`${claim} ${subPath}`) || seen.has(`${claim} `)) return [];
    if (!next.isEmptyDir && next.claim !== claim) return [];
    return finding(next.workload, next.isEmptyDir ? 'an emptyDir' : 'another subPath');
  });
}

function mountsOf(workload: ApiObject) {
  const spec = podSpecOf(workload);
  const claimOf = (name: string) =>
    `PersistentVolumeClaim ${workload.metadata.namespace || 'default'}/${name}`;
  const volumes = new Map(listAt(spec, 'volumes').map((one) => [stringAt(one, 'name'), one]));
  const templates = listAt(workload, 'spec', 'volumeClaimTemplates').map((one) =>
    stringAt(one, 'metadata', 'name'),
  );
  return [...listAt(spec, 'initContainers'), ...listAt(spec, 'containers')].flatMap((container) =>
    listAt(container, 'volumeMounts').map((mount) => {
      const [name, path] = [stringAt(mount, 'name'), stringAt(mount, 'mountPath')];
      const claimName = templates.includes(name)
        ? `${name}-${workload.metadata.name}-0`
        : stringAt(volumes.get(name), 'persistentVolumeClaim', 'claimName');
      return {
        workload,
        path,
        container: `${subjectOf(workload)} ${stringAt(container, 'name')}`,
        place: `${subjectOf(workload)} ${stringAt(container, 'name')} ${path}`,
        claim: claimName === '' ? null : claimOf(claimName),
        subPath: stringAt(mount, 'subPath') || stringAt(mount, 'subPathExpr'),
        isWritten: !booleanAt(mount, 'readOnly'),
        isEmptyDir: claimName === '' && isSet(volumes.get(name), 'emptyDir'),
      };
    }),
  );
}
