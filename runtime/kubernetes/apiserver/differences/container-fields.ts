/** Trivet's support for the fields of containers and security contexts. Pure. */
import { type Difference, featureOff, refusedInPods, type SupportTable } from './support.ts';

const otherSystems: readonly Difference[] = [
  { fields: 'seLinuxOptions', text: 'has no effect, because Trivet does not use SELinux' },
  { fields: 'windowsOptions', text: 'has no effect, because all nodes run Linux' },
];

export const containerFields: SupportTable = {
  Container: {
    implemented: `name image command args workingDir ports envFrom env resources restartPolicy
      volumeMounts volumeDevices livenessProbe readinessProbe startupProbe lifecycle
      terminationMessagePath terminationMessagePolicy imagePullPolicy securityContext stdin
      stdinOnce tty resizePolicy restartPolicyRules`,
  },
  ContainerPort: { implemented: 'name hostPort containerPort protocol hostIP' },
  EnvFromSource: { implemented: 'prefix configMapRef secretRef' },
  ConfigMapEnvSource: { implemented: 'optional' },
  SecretEnvSource: { implemented: 'optional' },
  EnvVar: { implemented: 'name value valueFrom' },
  EnvVarSource: { implemented: 'fieldRef resourceFieldRef configMapKeyRef secretKeyRef fileKeyRef' },
  FileKeySelector: { implemented: 'volumeName path key optional' },
  ContainerResizePolicy: { implemented: 'resourceName restartPolicy' },
  ContainerRestartRule: { implemented: 'action exitCodes' },
  ContainerRestartRuleOnExitCodes: { implemented: 'operator values' },
  ConfigMapKeySelector: { implemented: 'key optional' },
  SecretKeySelector: { implemented: 'key optional' },
  ResourceRequirements: {
    implemented: 'limits requests',
    refused: [
      { fields: 'claims', text: "needs the pod's resourceClaims, which are refused", warnsInTemplates: true },
    ],
  },
  VolumeMount: {
    implemented: 'name readOnly recursiveReadOnly mountPath subPath mountPropagation subPathExpr',
  },
  VolumeDevice: { implemented: 'name devicePath' },
  Probe: {
    implemented: `initialDelaySeconds timeoutSeconds periodSeconds successThreshold failureThreshold
      terminationGracePeriodSeconds`,
  },
  ProbeHandler: { implemented: 'exec httpGet tcpSocket grpc' },
  ExecAction: { implemented: 'command' },
  HTTPGetAction: { implemented: 'path port host scheme httpHeaders' },
  HTTPHeader: { implemented: 'name value' },
  TCPSocketAction: { implemented: 'port host' },
  GRPCAction: { implemented: 'port service' },
  Lifecycle: { implemented: 'postStart preStop', warned: [featureOff('stopSignal', 'ContainerStopSignals')] },
  LifecycleHandler: {
    implemented: 'exec httpGet sleep',
    warned: [{ fields: 'tcpSocket', text: 'does nothing in a hook; use exec, httpGet or sleep' }],
  },
  SleepAction: { implemented: 'seconds' },
  SecurityContext: {
    implemented: `capabilities privileged runAsUser runAsGroup runAsNonRoot readOnlyRootFilesystem
      allowPrivilegeEscalation seccompProfile appArmorProfile`,
    refused: [
      {
        fields: 'procMount',
        warnsInTemplates: true,
        text: 'Unmasked needs hostUsers: false, which is refused',
        when: (value) => value !== 'Default',
      },
    ],
    warned: otherSystems,
  },
  Capabilities: { implemented: 'add drop' },
  SeccompProfile: { implemented: 'type localhostProfile' },
  AppArmorProfile: {
    warned: [
      {
        fields: 'type',
        text: 'Trivet does not apply AppArmor profiles: RuntimeDefault has no effect, and nodes reject pods with Localhost',
        when: (value) => value !== 'Unconfined',
      },
      {
        fields: 'localhostProfile',
        text: 'Trivet does not load AppArmor profiles; use seccompProfile to confine the container',
      },
    ],
  },
  EphemeralContainer: { implemented: 'targetContainerName' },
  EphemeralContainerCommon: {
    implemented: `name image command args workingDir envFrom env volumeMounts volumeDevices
      terminationMessagePath terminationMessagePolicy imagePullPolicy securityContext stdin
      stdinOnce tty`,
    refused: [
      {
        fields: `ports resources resizePolicy restartPolicy restartPolicyRules livenessProbe readinessProbe
          startupProbe lifecycle`,
        text: 'an ephemeral container cannot have these fields, as in Kubernetes',
      },
    ],
  },
  PodSecurityContext: {
    implemented: `runAsUser runAsGroup runAsNonRoot supplementalGroups fsGroup sysctls fsGroupChangePolicy
      seccompProfile appArmorProfile`,
    warned: [
      ...otherSystems,
      { fields: 'seLinuxChangePolicy', text: 'has no effect, because Trivet does not use SELinux' },
    ],
    refused: [
      {
        fields: 'supplementalGroupsPolicy',
        warnsInTemplates: true,
        text: refusedInPods.supplementalGroupsPolicy,
        when: (value) => value !== 'Merge',
      },
    ],
  },
  Sysctl: { implemented: 'name value' },
};
