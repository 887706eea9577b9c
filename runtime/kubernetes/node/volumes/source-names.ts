/** Finds the names of the objects to which the volumes and variables of a pod refer. Pure. */
import type { Pod, Volume } from '../../api/schemas/generated/types/api-core-v1.ts';
import { allContainersOf } from '../plan/observed.ts';
import type { TokenProjection } from './plan-files.ts';

export interface SourceNames {
  readonly configMaps: ReadonlySet<string>;
  readonly secrets: ReadonlySet<string>;
  readonly tokens: readonly TokenProjection[];
}

/** Returns whether the volume's files come from the API. Only the agent may write to such volumes. */
export function showsObjects({ configMap, secret, projected, downwardAPI }: Volume): boolean {
  return (configMap ?? secret ?? projected ?? downwardAPI) !== undefined;
}

export function namesInVolumes({ spec }: Pod): SourceNames {
  const projections = (spec?.volumes ?? []).flatMap(({ configMap, secret, projected }) => [
    { configMap, secret: secret && { name: secret.secretName } },
    ...(projected?.sources ?? []),
  ]);
  return {
    configMaps: namesOf(projections.map(({ configMap }) => configMap?.name)),
    secrets: namesOf(projections.map(({ secret }) => secret?.name)),
    tokens: (spec?.volumes ?? [])
      .flatMap(({ projected }) => projected?.sources ?? [])
      .map(({ serviceAccountToken }) => serviceAccountToken)
      .filter((token) => token !== undefined),
  };
}

export function namesInVariables(pod: Pod): Omit<SourceNames, 'tokens'> {
  const all = allContainersOf(pod);
  const groups = all.flatMap(({ envFrom = [] }) => envFrom);
  const single = all.flatMap(({ env = [] }) => env).map(({ valueFrom }) => valueFrom);
  return {
    configMaps: namesOf([
      ...groups.map(({ configMapRef }) => configMapRef?.name),
      ...single.map((from) => from?.configMapKeyRef?.name),
    ]),
    secrets: namesOf([
      ...groups.map(({ secretRef }) => secretRef?.name),
      ...single.map((from) => from?.secretKeyRef?.name),
    ]),
  };
}

function namesOf(names: readonly (string | undefined)[]): ReadonlySet<string> {
  return new Set(names.flatMap((name) => (name === undefined || name === '' ? [] : [name])));
}
