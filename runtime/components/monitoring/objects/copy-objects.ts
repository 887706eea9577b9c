/** The claim and the Deployment of one copy of the history. Pure. */

import { addonImageReference } from '../../../base/addon-images.ts';
import type { ApiObject } from '../../../kubernetes/api/objects/object-bytes.ts';
import type { Container, PodSpec } from '../../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { enforceAnnotation } from '../../../kubernetes/controllers/volumes/local-state.ts';
import {
  copyLabel,
  metadataOf,
  nameLabel,
  nodeLabel,
  noImage,
  ownLabels,
  ownName,
  queryPort,
  type Settings,
} from '../names.ts';
import { proxyCommand, storeCommand } from './programs.ts';
import type { Sender } from './remote-write.ts';

export interface CopyOptions {
  readonly name: string;
  readonly settings: Settings;
  /** The copy stores nothing while its disk has less free space. */
  readonly minFreeBytes: number;
  readonly sender: Sender | null;
  /** Changes with the files and Secrets that the programs read at their start. */
  readonly revision: string;
}

const nobody = 65_534;

export function claimOf(name: string, { maxMegabytes }: Settings): ApiObject {
  const resources = { requests: { storage: `${maxMegabytes}M` } };
  const spec = { storageClassName: 'local', accessModes: ['ReadWriteOnce'], resources };
  // The addon shortens the history after it has exceeded this size. A quota would stop it before that.
  const metadata = { ...metadataOf(name), annotations: { [enforceAnnotation]: 'false' } };
  return { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec };
}

export function deploymentOf(options: CopyOptions): ApiObject {
  const { name, revision } = options;
  const labels = { [nameLabel]: ownName, [copyLabel]: name };
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: metadataOf(name),
    spec: {
      replicas: 1,
      revisionHistoryLimit: 0,
      strategy: { type: 'Recreate' },
      selector: { matchLabels: labels },
      template: {
        metadata: { labels: { ...ownLabels, ...labels }, annotations: { 'trivet/revision': revision } },
        spec: podOf(options),
      },
    },
  };
}

function podOf(options: CopyOptions): PodSpec {
  const {
    name,
    sender,
    settings: { remoteWriteSecret: secretName },
  } = options;
  const matchExpressions = [
    { key: nodeLabel, operator: 'Exists' },
    { key: nodeLabel, operator: 'NotIn', values: [noImage] },
  ] as const;
  const otherCopy = {
    topologyKey: 'kubernetes.io/hostname',
    labelSelector: { matchLabels: { [nameLabel]: ownName } },
  };
  return {
    serviceAccountName: ownName,
    enableServiceLinks: false,
    affinity: {
      nodeAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] },
      },
      podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [otherCopy] },
    },
    securityContext: {
      runAsNonRoot: true,
      runAsUser: nobody,
      runAsGroup: nobody,
      fsGroup: nobody,
      fsGroupChangePolicy: 'OnRootMismatch',
      seccompProfile: { type: 'RuntimeDefault' },
    },
    containers: containersOf(options),
    volumes: [
      { name: 'data', persistentVolumeClaim: { claimName: name } },
      { name: 'config', configMap: { name: ownName } },
      ...(sender && secretName ? [{ name: 'remote', secret: { secretName, optional: true } }] : []),
    ],
  };
}

function containersOf({ name, settings, minFreeBytes, sender }: CopyOptions): Container[] {
  const { maxSeries, remoteWriteSecret: secret } = settings;
  const store = containerOf(storeCommand(settings, minFreeBytes), {
    mebibytes: [64, 192 + Math.ceil(maxSeries / 250)],
    volumes: ['data'],
    env: [{ name: 'NODE_NAME', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
  });
  const httpGet = { path: '/-/ready', port: queryPort };
  const proxy = {
    ...containerOf(proxyCommand, { mebibytes: [8, 64], volumes: [], env: [] }),
    ports: [{ name: 'http', containerPort: queryPort }],
    readinessProbe: { httpGet, periodSeconds: 10, timeoutSeconds: 10 },
  };
  if (sender === null) return [store, proxy];
  const user = {
    name: 'USERNAME',
    valueFrom: { secretKeyRef: { name: secret, key: 'username', optional: true } },
  };
  const sending = containerOf(sender.command, {
    mebibytes: [24, 128 + Math.ceil(maxSeries / 1000)],
    volumes: secret ? ['data', 'remote'] : ['data'],
    env: [{ name: 'COPY', value: name }, ...(secret ? [user] : [])],
  });
  return [store, proxy, sending];
}

interface Needs {
  readonly mebibytes: readonly [request: number, limit: number];
  readonly volumes: readonly string[];
  readonly env: NonNullable<Container['env']>;
}

function containerOf(
  command: readonly string[],
  { mebibytes: [request, limit], volumes, env }: Needs,
): Container {
  return {
    name: command[0] ?? '',
    image: addonImageReference('monitoring'),
    imagePullPolicy: 'Never',
    command,
    envFrom: [{ secretRef: { name: ownName } }],
    env: [
      // The programs keep buffers for each processor that they use.
      { name: 'GOMAXPROCS', value: '1' },
      // Saves 15 MB, for a tenth more processor time.
      { name: 'GOGC', value: '10' },
      { name: 'GOMEMLIMIT', value: `${Math.floor(limit * 0.7)}MiB` },
      ...env,
    ],
    resources: { requests: { cpu: '10m', memory: `${request}Mi` }, limits: { memory: `${limit}Mi` } },
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'] },
    },
    terminationMessagePolicy: 'FallbackToLogsOnError',
    volumeMounts: ['config', ...volumes].map((name) => ({ name, mountPath: `/${name}` })),
  };
}
