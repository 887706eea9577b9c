/** Warnings for valid pods that are probably not as intended. (pkg/api/pod/warnings.go) Pure. */
import type { PodSpec, Volume } from '../../../../api/schemas/generated/types/api-core-v1.ts';
import { warnOfAddress } from '../../meta/addresses.ts';
import { repeatTest } from '../../meta/field-checks.ts';
import { warnOfClaimSpec } from '../volumes/claim-spec.ts';
import { allContainers } from './all-containers.ts';
import { warnOfContainers, warnOfFractions } from './container-warnings.ts';
import { warnOfPlacement, warnOfPodAffinity } from './placement-warnings.ts';
import { appArmorPrefix, seccompOfPod, seccompPrefix } from './profile-annotations.ts';

type Texts = Readonly<Record<string, string>>;

/** @param path the field of the template; '' for a pod */
export function warnOfPodSpec(spec: PodSpec, annotations: Texts, path: string): readonly string[] {
  const field = path === '' ? 'spec' : `${path}.spec`;
  const ofAnnotations = path === '' ? 'metadata.annotations' : `${path}.metadata.annotations`;
  const grace = spec.terminationGracePeriodSeconds;
  return [
    ...warnOfPlacement(spec, field),
    ...Object.entries(oldAnnotations)
      .filter(([key]) => Object.hasOwn(annotations, key))
      .map(([key, why]) => `${ofAnnotations}[${key}]: ${why}`),
    ...warnOfVolumes(spec.volumes ?? [], `${field}.volumes`),
    ...warnOfTokenPaths(spec.volumes ?? [], `${field}.volumes`),
    ...warnOfRepeated(spec, field),
    ...warnOfFractions(spec.overhead, `${field}.overhead`),
    ...warnOfProfiles(spec, annotations, ofAnnotations, path !== ''),
    ...warnOfContainers(spec, field),
    ...warnOfPortNames(spec, field),
    ...(grace !== undefined && grace < 0
      ? [
          `${field}.terminationGracePeriodSeconds: must be >= 0; negative values are invalid and will be treated as 1`,
        ]
      : []),
    ...warnOfPodAffinity(spec, field),
    ...warnOfAddresses(spec, field),
  ];
}

function warnOfPortNames(spec: PodSpec, field: string): readonly string[] {
  const firstPlaces = new Map<string, string>();
  return allContainers(spec, field).flatMap((one) =>
    (one.container.ports ?? []).flatMap(({ name = '' }, index) => {
      const [at, first] = [`${one.field}.ports[${index}]`, firstPlaces.get(name)];
      if (name !== '' && first === undefined) firstPlaces.set(name, at);
      if (first === undefined) return [];
      return `${at}: duplicate port name "${name}" with ${first}, services and probes that select ports by name will use ${first}`;
    }),
  );
}

function warnOfAddresses({ dnsConfig, hostAliases = [] }: PodSpec, field: string): readonly string[] {
  return [
    ...(dnsConfig?.nameservers ?? []).flatMap((ip, index) =>
      warnOfAddress(ip, `${field}.dnsConfig.nameservers[${index}]`),
    ),
    ...hostAliases.flatMap(({ ip }, index) => warnOfAddress(ip, `${field}.hostAliases[${index}].ip`)),
  ];
}

const oldAnnotations: Texts = {
  'scheduler.alpha.kubernetes.io/critical-pod':
    'non-functional in v1.16+; use the "priorityClassName" field instead',
  'security.alpha.kubernetes.io/sysctls': 'non-functional in v1.11+; use the "sysctls" field instead',
  'security.alpha.kubernetes.io/unsafe-sysctls': 'non-functional in v1.11+; use the "sysctls" field instead',
};

const oldVolumes: readonly (readonly [kind: keyof Volume, name: string, why: string])[] = [
  ['photonPersistentDisk', 'photonPersistentDisk', 'deprecated in v1.11, non-functional in v1.16+'],
  ['gitRepo', 'gitRepo', 'deprecated in v1.11, and disabled by default in v1.33+'],
  ['scaleIO', 'scaleIO', 'deprecated in v1.16, non-functional in v1.22+'],
  ['flocker', 'flocker', 'deprecated in v1.22, non-functional in v1.25+'],
  ['storageos', 'storageOS', 'deprecated in v1.22, non-functional in v1.25+'],
  ['quobyte', 'quobyte', 'deprecated in v1.22, non-functional in v1.25+'],
  ['glusterfs', 'glusterfs', 'deprecated in v1.25, non-functional in v1.26+'],
  ['cephfs', 'cephfs', 'deprecated in v1.28, non-functional in v1.31+'],
  ['rbd', 'rbd', 'deprecated in v1.28, non-functional in v1.31+'],
];

function warnOfFiles({ name, secret, configMap, downwardAPI, projected }: Volume): readonly string[] {
  const sources = projected?.sources ?? [{ secret, configMap, downwardAPI }];
  if (sources.some((one) => Object.keys(one).length === 0))
    return [`volume "${name}" (Projected) has no sources provided`];
  const items = sources.flatMap<{ readonly path: string }>(
    (one) => (one.secret ?? one.configMap ?? one.downwardAPI)?.items ?? [],
  );
  // In sorted order, a path is directly followed by the paths below it.
  const sorted = items.map(({ path }) => `${path}/`).sort();
  const first = sorted.findIndex((path, index) => sorted[index + 1]?.startsWith(path));
  if (first < 0) return [];
  const pair = sorted.slice(first, first + 2).map((path) => JSON.stringify(path.slice(0, -1)));
  return [`volume "${name}": overlapping paths: ${pair.join(' with ')}`];
}

function warnOfVolumes(volumes: readonly Volume[], field: string): readonly string[] {
  return volumes.flatMap((volume, index) => {
    const claim = volume.ephemeral?.volumeClaimTemplate?.spec;
    return [
      ...oldVolumes
        .filter(([kind]) => volume[kind] !== undefined)
        .map(([, name, why]) => `${field}[${index}].${name}: ${why}`),
      ...warnOfFiles(volume),
      ...(claim === undefined
        ? []
        : warnOfClaimSpec(claim, `${field}[${index}].ephemeral.volumeClaimTemplate.spec`)),
    ];
  });
}

/**
 * Warns if a file of a projected volume has the same path as a service account token in any volume of the
 * pod.
 */
function warnOfTokenPaths(volumes: readonly Volume[], field: string): readonly string[] {
  const sources = volumes.map(({ projected }) => projected?.sources ?? []);
  const tokens = new Set(sources.flat().flatMap(({ serviceAccountToken: token }) => token?.path ?? []));
  return sources.flatMap((list, index) =>
    list.flatMap(({ configMap, secret, downwardAPI }) => {
      const items = { configMap: configMap?.items, secrets: secret?.items, downwardAPI: downwardAPI?.items };
      return Object.entries(items).flatMap(([name, files]) =>
        (files ?? []).flatMap(({ path }, place) =>
          tokens.has(path)
            ? [
                `${field}[${index}].projected.sources.${name}[${place}]: has duplicated path with ServiceAccountToken ${JSON.stringify(path)}`,
              ]
            : [],
        ),
      );
    }),
  );
}

function warnOfRepeated(spec: PodSpec, field: string): readonly string[] {
  const secrets = (spec.imagePullSecrets ?? []).map(({ name = '' }) => name);
  const aliases = (spec.hostAliases ?? []).map(({ ip }) => ip);
  const repeated = (values: readonly string[], list: string, what: string) => {
    const repeats = repeatTest();
    return values.flatMap((value, index) => {
      if (!repeats(value)) return [];
      return [`${field}.${list}[${index}].${what}: duplicate ${what} ${JSON.stringify(value)}`];
    });
  };
  return [
    ...repeated(aliases, 'hostAliases', 'ip'),
    ...repeated(secrets, 'imagePullSecrets', 'name'),
    ...secrets.flatMap((name, index) =>
      name === '' ? [`${field}.imagePullSecrets[${index}].name: invalid empty name ""`] : [],
    ),
  ];
}

function warnOfProfiles(
  spec: PodSpec,
  annotations: Texts,
  field: string,
  isTemplate: boolean,
): readonly string[] {
  const has = (key: string): boolean => Object.hasOwn(annotations, key);
  const seccomp = 'non-functional in v1.27+; use the "seccompProfile" field instead';
  const ofPod = spec.securityContext;
  const containers = allContainers(spec, '').flatMap(({ container: { name, securityContext } }) => {
    const [seccompKey, appArmorKey] = [`${seccompPrefix}${name}`, `${appArmorPrefix}${name}`];
    const isOnlyAnnotated =
      isTemplate && (ofPod?.appArmorProfile ?? securityContext?.appArmorProfile) === undefined;
    return [
      ...(securityContext?.seccompProfile === undefined && has(seccompKey)
        ? [`${field}[${seccompKey}]: ${seccomp}`]
        : []),
      ...(isOnlyAnnotated && has(appArmorKey)
        ? [`${field}[${appArmorKey}]: deprecated since v1.30; use the "appArmorProfile" field instead`]
        : []),
    ];
  });
  return [
    ...(ofPod?.seccompProfile === undefined && has(seccompOfPod)
      ? [`${field}[${seccompOfPod}]: ${seccomp}`]
      : []),
    ...containers,
  ];
}
