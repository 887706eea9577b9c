/** Says what fills a node's disk. */
import { type LargeClaimsOptions, reportLargeClaims } from './large-claims.ts';
import { diskConsumers, largestFirst } from './resource-use.ts';
import { mebibytes, type Shortage } from './shortage.ts';

const maxNames = 3;

/** Returns full sentences. */
export async function explainDisk(
  options: LargeClaimsOptions,
  { message, minBytes }: Shortage,
): Promise<string> {
  const claims = await reportLargeClaims(options, minBytes);
  // containerd may fail on a full disk. The claims are still worth naming.
  const others = largestFirst(await diskConsumers(options).catch(() => []))
    .filter(({ bytes }) => bytes >= minBytes)
    .map(({ name, bytes }) => `${name} (${mebibytes(bytes)})`);
  const paths = claims.length > 0 ? [] : writableHostPaths(options);
  const sentences = [
    ...claims,
    ...listed('Space is used by', others),
    ...listed('These host paths are not measured, and may be the cause:', paths),
  ];
  const otherwise = 'No PVC, pod or image is large: delete other files on this disk, or make it larger.';
  return `${message} ${sentences.join(' ') || otherwise}`;
}

function writableHostPaths({ pods }: LargeClaimsOptions): readonly string[] {
  return pods().flatMap(({ metadata, spec }) => {
    const mounts = (spec?.containers ?? []).flatMap(({ volumeMounts = [] }) => volumeMounts);
    return (spec?.volumes ?? [])
      .filter(({ name }) => mounts.some((mount) => mount.name === name && mount.readOnly !== true))
      .flatMap(({ hostPath }) => hostPath?.path ?? [])
      .filter((path) => !/^\/(dev|proc|sys|run|var\/run)(\/|$)/.test(path))
      .map((path) => `${JSON.stringify(path)} of pod ${metadata?.namespace}/${metadata?.name}`);
  });
}

function listed(start: string, names: readonly string[]): readonly string[] {
  return names.length === 0 ? [] : [`${start} ${names.slice(0, maxNames).join(', ')}.`];
}
