/** Makes the Job of `trivet run` from a service's template. Pure. */
import { literal } from '../../kubernetes/api/compose-names.ts';
import { type DockerRules, dockerAnnotation, dockerRulesOf } from '../../kubernetes/api/docker-rules.ts';
import type { StatefulSet } from '../../kubernetes/api/schemas/generated/types/api-apps-v1.ts';
import type { Job } from '../../kubernetes/api/schemas/generated/types/api-batch-v1.ts';
import type { Container, Volume } from '../../kubernetes/api/schemas/generated/types/api-core-v1.ts';
import { gateProgram, oneOffLabel } from '../../kubernetes/api/service-commands.ts';
import { sharingAnnotation } from '../../kubernetes/controllers/writers/one-writer.ts';
import { CommandError } from '../words/command-error.ts';
import type { Service } from './find-services.ts';
import { oneOffPrefix } from './service-pods.ts';

export interface OneOff {
  /** Empty for the service's own command. */
  readonly command: readonly string[];
  readonly entrypoint: string | undefined;
  readonly variables: readonly { readonly name: string; readonly value: string }[];
  readonly user: { readonly runAsUser?: number; readonly runAsGroup?: number };
  readonly hasTerminal: boolean;
}

const gateMount = { name: 'trivet-gate', mountPath: gateProgram.replace(/\/[^/]+$/, '') };
const copyGate: Container = {
  name: gateMount.name,
  image: 'trivet.local/pause:1',
  imagePullPolicy: 'Never',
  args: ['--copy', gateProgram],
  volumeMounts: [gateMount],
  securityContext: {
    runAsUser: 65_534,
    runAsNonRoot: true,
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'] },
    seccompProfile: { type: 'RuntimeDefault' },
  },
};

export function oneOffJob(service: Service, run: OneOff): Job {
  const { name, namespace, container, workload, template } = service;
  const { metadata = {}, spec = { containers: [] } } = template;
  const { initContainers = [], containers, volumes = [], affinity } = spec;
  const rules = dockerRulesOf(template);
  if (name !== workload.metadata.name)
    throw new CommandError(
      `${name} uses the network of ${workload.metadata.name}, which a new container would go around. Use "trivet exec".`,
    );
  const own = [...containers, ...initContainers].find((one) => one.name === container)!;
  // The service's names must lead to the service, and not to this pod.
  const ownRules: DockerRules | null = rules && {
    ...rules,
    ownNames: undefined,
    containers: { [container]: { ulimits: rules.containers[container]?.ulimits } },
  };
  const labels = Object.entries(metadata.labels ?? {}).filter(
    ([key]) => !/(controller-uid|job-name)$/.test(key),
  );
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: { generateName: oneOffPrefix(name), namespace, labels: { [oneOffLabel]: container } },
    spec: {
      backoffLimit: 0,
      ttlSecondsAfterFinished: 600,
      template: {
        metadata: {
          labels: { ...Object.fromEntries(labels), [oneOffLabel]: container },
          annotations: {
            ...metadata.annotations,
            ...(ownRules && { [dockerAnnotation]: JSON.stringify(ownRules) }),
            [sharingAnnotation]: 'true',
          },
        },
        spec: {
          ...spec,
          restartPolicy: 'Never',
          hostname: undefined,
          hostnameOverride: undefined,
          affinity: { nodeAffinity: affinity?.nodeAffinity },
          topologySpreadConstraints: undefined,
          initContainers: [copyGate, ...initContainers.filter((one) => !rules?.containers[one.name])],
          containers: [containerOf(own, run)],
          volumes: [
            ...volumes,
            ...firstClaimsOf(workload),
            { name: gateMount.name, emptyDir: { medium: 'Memory' } },
          ],
        },
      },
    },
  };
}

function containerOf(
  own: Container,
  { command, entrypoint, variables, user, hasTerminal }: OneOff,
): Container {
  const { ports, readinessProbe, livenessProbe, startupProbe, lifecycle, restartPolicy, ...kept } = own;
  return {
    ...kept,
    command: entrypoint === undefined ? own.command : [literal(entrypoint)],
    args: command.length > 0 || entrypoint !== undefined ? command.map(literal) : own.args,
    env: [
      ...(own.env ?? []).filter((one) => !variables.some(({ name }) => name === one.name)),
      ...variables.map(({ name, value }) => ({ name, value: literal(value) })),
    ],
    securityContext: { ...own.securityContext, ...user },
    stdin: true,
    stdinOnce: true,
    tty: hasTerminal,
    volumeMounts: [...(own.volumeMounts ?? []), { ...gateMount, readOnly: true }],
  };
}

/** A StatefulSet's first pod stands for its template. */
function firstClaimsOf(workload: object): readonly Volume[] {
  const { metadata, spec } = workload as StatefulSet;
  return (spec?.volumeClaimTemplates ?? []).map(({ metadata: { name = '' } = {} }) => ({
    name,
    persistentVolumeClaim: { claimName: `${name}-${metadata?.name}-${spec?.ordinals?.start ?? 0}` },
  }));
}
