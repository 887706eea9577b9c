/** The pods that start and stop in each round, beside the shop that must stay. Pure. */
import type { Pod } from '../../../runtime/kubernetes/api/schemas/generated/types/api-core-v1.ts';

/** The values of the label `app`: the shop's pods, and those of the round. */
const lastingApps = ['db', 'till', 'web'];
const replicas = 2;
/** Fails if a file of the image or of the ConfigMap is damaged. */
const check = 'test -s /files/sums && md5sum -sc /files/sums && grep -q soup /menu/today';

/** A rollout to a new image, and a Job. */
export function roundManifest(registry: string, round: number): string {
  const spec = (script: string, more = ''): string => `
    spec:
      terminationGracePeriodSeconds: 1
      volumes: [{ name: menu, configMap: { name: menu } }]
      containers:
        - name: main
          image: ${registry}/app:${round}
          command: [sh, -c, "${script}"]
          volumeMounts: [{ name: menu, mountPath: /menu }]
          ${more}`;
  return `---
{ apiVersion: v1, kind: ConfigMap, metadata: { name: menu }, data: { today: soup } }
---
apiVersion: batch/v1
kind: Job
metadata: { name: job-${round} }
spec:
  ttlSecondsAfterFinished: 0
  # The Job must not fail, because it would then disappear like a successful one.
  backoffLimit: 1000
  template:${spec(check)}
      restartPolicy: OnFailure
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: app }
spec:
  replicas: ${replicas}
  revisionHistoryLimit: 1
  strategy: { rollingUpdate: { maxSurge: ${replicas}, maxUnavailable: 1 } }
  selector: { matchLabels: { kind: app } }
  template:
    metadata: { labels: { kind: app, app: app-${round} } }${spec(`${check} && exec httpd -f`, 'readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 2, timeoutSeconds: 10 }')}
`;
}

/** Damage that a faulty card can do, but a correct disk does not: a file, and its new size in zeros. */
export const damages = [
  ['io.containerd.metadata.v1.bolt/meta.db', 65_536],
  ['io.containerd.snapshotter.v1.overlayfs/metadata.db', 0],
  ['io.containerd.metadata.v1.bolt/meta.db', 0],
  ['io.containerd.snapshotter.v1.overlayfs/metadata.db', 65_536],
] as const;

/**
 * A Job that replaces the file. containerd keeps using the old one, so the damage shows at its next start.
 */
export function damageManifest(
  registry: string,
  round: number,
  [file, size]: (typeof damages)[number],
): string {
  return `apiVersion: batch/v1
kind: Job
metadata: { name: damage-${round} }
spec:
  ttlSecondsAfterFinished: 0
  template:
    spec:
      restartPolicy: Never
      volumes: [{ name: engine, hostPath: { path: /var/lib/containerd } }]
      containers:
        - name: main
          image: ${registry}/app:${round}
          command: [sh, -c, "cd /engine && rm ${file} && head -c ${size} /dev/zero | dd of=${file} conv=fsync"]
          volumeMounts: [{ name: engine, mountPath: /engine }]
`;
}

/**
 * Returns what is not in order yet; '' if exactly the round's pods are ready, and all Jobs are gone. @param
 * objects all pods and Jobs @param sinceMilliseconds containers must have started after this time, because
 * older statuses are from before the cut
 */
export function whatIsMissing(objects: readonly Pod[], round: number, sinceMilliseconds: number): string {
  const waiting = objects.filter(({ metadata, status }) => {
    const { ready, state } = status?.containerStatuses?.[0] ?? {};
    return (
      metadata?.deletionTimestamp ||
      !ready ||
      !(Date.parse(state?.running?.startedAt ?? '') > sinceMilliseconds)
    );
  });
  if (waiting.length > 0)
    return waiting
      .map(
        ({ metadata, status }) =>
          `${metadata?.name} ${JSON.stringify(status?.containerStatuses?.[0]?.state ?? {})}`,
      )
      .join(', ');
  const apps = objects
    .map(({ metadata }) => metadata?.labels?.app)
    .sort()
    .join();
  return apps === [...Array(replicas).fill(`app-${round}`), ...lastingApps].join()
    ? ''
    : `the pods are ${apps}`;
}
