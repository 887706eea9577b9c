/** Finds the folders that keep their path in a container, but would no longer have their data. Pure. */
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import { booleanAt, isSet, listAt, stringAt } from '../../../kubernetes/api/objects/read-path.ts';
import { podSpecOf } from '../../../kubernetes/controllers/writers/claim-use.ts';
import { subjectOf } from '../trial/workloads.ts';

/** The release gives the path an `emptyDir`, or another `subPath` of the same claim. */
export function findMovedMounts(before: readonly ApiObject[], after: readonly ApiObject[]) {
  const later = after.flatMap(mountsOf);
  const byPlace = new Map(later.map((one) => [one.place, one]));
  // A Job or an init container that sees the old folder can move its data.
  const seen = new Set(later.map(({ claim, subPath }) => `${claim} ${subPath}`));
  return before.flatMap(mountsOf).flatMap(({ place, claim, subPath, isWritten, workload }) => {
    const next = byPlace.get(place);
    if (next === undefined || claim === null || !isWritten || workload.kind === 'Job') return [];
    if (seen.has(`${claim} ${subPath}`) || seen.has(`${claim} `)) return [];
    if (!next.isEmptyDir && next.claim !== claim) return [];
    const source = next.isEmptyDir ? 'an emptyDir' : 'another subPath';
    return {
      subject: claim,
      successor: next.workload,
      title: `${subjectOf(workload)} would get ${source} at ${next.path}, and not its data in ${claim}.`,
      advice: `Keep the earlier mount. To leave the data behind, add "${claim}" to the release’s rule "ignore".`,
    };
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
        place: `${subjectOf(workload)} ${stringAt(container, 'name')} ${path}`,
        claim: claimName === '' ? null : claimOf(claimName),
        subPath: stringAt(mount, 'subPath') || stringAt(mount, 'subPathExpr'),
        isWritten: !booleanAt(mount, 'readOnly'),
        isEmptyDir: claimName === '' && isSet(volumes.get(name), 'emptyDir'),
      };
    }),
  );
}
