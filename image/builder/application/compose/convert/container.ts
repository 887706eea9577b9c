/** Turns one service into a container. Pure. */

import { objectName, shortHash } from '../../../../../runtime/kubernetes/api/compose-names.ts';
import { listAt, objectAt } from '../../../../../runtime/kubernetes/api/objects/read-path.ts';
import type { ComposeService } from '../load/model.ts';
import { type Conversion, unlessEmpty } from './conversion.ts';
import { addDevices } from './devices.ts';
import { addGpus } from './gpus.ts';
import { HiddenWords } from './hidden-words.ts';
import { reportIgnored } from './other-keys.ts';
import { type Member, type PodGroup, sidecarsOf } from './pod-groups.ts';
import type { PodInputs, PodVolumes } from './pod-volumes.ts';
import { isLoopback, publishedPorts } from './ports.ts';
import { probesOf } from './probes.ts';
import { stopWith } from './scripts.ts';

/** These accounts have the same number in all common images. */
const knownAccounts = new Map([
  ['root', 0],
  ['nobody', 65_534],
  ['nogroup', 65_534],
]);

export function containerOf(member: Member, group: PodGroup, volumes: PodVolumes, inputs: PodInputs): object {
  const { conversion } = inputs;
  const { key, service } = member;
  const { runAsUser, runAsGroup } = userOf(conversion, member);
  const owner = runAsUser === undefined ? '' : `${runAsUser}:${runAsGroup ?? 0}`;
  const mounts = volumes.mountsOf(member, owner);
  const hidden = new HiddenWords(conversion.loaded);
  const probes = probesOf(conversion, member, group, hidden);
  const signal = stopSignalOf(conversion, member, group);
  const hook = hookOf(conversion, member, 'pre_stop', hidden);
  const preStop = signal ? { exec: { command: stopWith(signal, hook?.exec.command) } } : hook;
  const lifecycle = { postStart: hookOf(conversion, member, 'post_start', hidden), preStop };
  return {
    name: objectName(key),
    image: service.image,
    imagePullPolicy: 'IfNotPresent',
    ...commandOf(conversion, member, hidden),
    workingDir: service.working_dir,
    ...environmentOf(conversion, member, hidden),
    ports: conversion.site.publishing === 'none' ? unlessEmpty(hostPorts(member, group)) : undefined,
    restartPolicy: sidecarsOf(group).includes(member) ? 'Always' : undefined,
    ...probes,
    lifecycle: lifecycle.postStart || lifecycle.preStop ? lifecycle : undefined,
    resources: resourcesOf(service, { ...addDevices(conversion, member), ...addGpus(conversion, member) }),
    securityContext: { runAsUser, runAsGroup, ...securityOf(conversion, member) },
    stdin: service.stdin_open || undefined,
    tty: service.tty || undefined,
    volumeMounts: unlessEmpty([...mounts, ...(hidden.needsTools || signal ? [volumes.tools()] : [])]),
  };
}

/** An empty entrypoint switches the image's own off, so the command is then the program. */
function commandOf(
  conversion: Conversion,
  { at, service: { entrypoint, command } }: Member,
  hidden: HiddenWords,
): object {
  const args = unlessEmpty(hidden.ofArguments([...at, 'command'], command ?? []));
  if (entrypoint === undefined) return { args };
  if (entrypoint.some((word) => word !== ''))
    return { command: hidden.ofArguments([...at, 'entrypoint'], entrypoint), args };
  if (args === undefined) conversion.refuse([...at, 'entrypoint'], 'it is empty, so add a "command".');
  return { command: args };
}

/** Variables often have passwords, so they are in a Secret. Kubernetes does not interpret its values. */
function environmentOf(conversion: Conversion, { key, at, service }: Member, hidden: HiddenWords): object {
  const all = Object.entries(service.environment ?? {}).filter(
    (entry): entry is [string, string] => entry[1] !== null,
  );
  const { usual: own = [], odd = [] } = Object.groupBy(all, ([name]) =>
    /^[A-Za-z_][\w.-]*$/.test(name) ? 'usual' : 'odd',
  );
  // The key of a Secret cannot have such a name.
  const env = odd.map(([variable, value]) => ({
    name: variable,
    value: hidden.ofWord([...at, 'environment', variable], value),
  }));
  const usual = [...own, ...hidden.variables];
  // A pod of the previous version that restarts during a release must get its own variables.
  const name = `${objectName(key)}-environment-${shortHash(JSON.stringify(usual))}`;
  if (usual.length > 0)
    conversion.add(
      [...at, 'environment'],
      'v1',
      'Secret',
      { name },
      { stringData: Object.fromEntries(usual) },
    );
  return {
    envFrom: usual.length > 0 ? [{ secretRef: { name } }] : undefined,
    env: unlessEmpty(env),
  };
}

function userOf(conversion: Conversion, { at, service }: Member) {
  const [runAsUser, runAsGroup] = (service.user ?? '').split(':').map((word) => {
    const number = accountNumber(word);
    if (number === undefined && word !== '')
      conversion.refuse(
        [...at, 'user'],
        `write the number of ${word}, such as "1000:1000". "id ${word}" in the image prints it.`,
      );
    return number;
  });
  return { runAsUser, runAsGroup };
}

export function accountNumber(word: string): number | undefined {
  return /^\d+$/.test(word) ? Number(word) : knownAccounts.get(word);
}

function securityOf(conversion: Conversion, { at, service }: Member): object {
  const names = (list: readonly string[] = []) =>
    unlessEmpty(list.map((one) => one.toUpperCase().replace(/^CAP_/, '')));
  const [add, drop] = [names(service.cap_add), names(service.cap_drop)];
  const options = (service.security_opt ?? []).map((one) => one.replace('=', ':'));
  // Machines have neither AppArmor nor SELinux, so switching these off is what they do already.
  const known = /^(no-new-privileges(:true|:false)?|(seccomp|apparmor):unconfined|label:disable)$/;
  for (const [index, option] of options.entries())
    if (!known.test(option))
      conversion.refuse(
        [...at, 'security_opt', index],
        'only no-new-privileges and "unconfined" are supported. Remove it.',
      );
  const isConfined = !service.privileged && !options.includes('seccomp:unconfined');
  const mayBeRestricted = !service.privileged && !add?.includes('SYS_ADMIN');
  const forbidsNew = options.some((one) => /^no-new-privileges(:true)?$/.test(one));
  return {
    privileged: service.privileged || undefined,
    readOnlyRootFilesystem: service.read_only || undefined,
    allowPrivilegeEscalation: forbidsNew && mayBeRestricted ? false : undefined,
    capabilities: add || drop ? { add, drop } : undefined,
    seccompProfile: isConfined ? { type: 'RuntimeDefault' } : undefined,
  };
}

/** Without a request, Kubernetes would reserve the whole limit. */
function resourcesOf(service: ComposeService, devices: object): object | undefined {
  const { limits = {}, reservations = {} } = service.deploy?.resources ?? {};
  const cpu = (cores?: number) => (cores ? `${Math.ceil(cores * 1000)}m` : undefined);
  const memory = (bytes?: number) => (bytes && bytes > 0 ? `${Math.ceil(bytes / 2 ** 20)}Mi` : undefined);
  const most = { cpu: cpu(limits.cpus ?? service.cpus), memory: memory(limits.memory ?? service.mem_limit) };
  const requests = {
    cpu: cpu(reservations.cpus) ?? (most.cpu && '0'),
    memory: memory(reservations.memory ?? service.mem_reservation) ?? (most.memory && '0'),
  };
  if (requests.cpu || requests.memory) return { limits: { ...most, ...devices }, requests };
  return unlessEmpty(devices) && { limits: devices };
}

function hostPorts(member: Member, group: PodGroup): readonly object[] {
  return publishedPorts(member, group)
    .filter((port) => !isLoopback(port))
    .map(({ target, number, protocol }) => ({
      containerPort: target,
      hostPort: number,
      protocol: protocol.toUpperCase(),
    }));
}

function stopSignalOf(conversion: Conversion, { at, service }: Member, group: PodGroup): string | undefined {
  const signal = service.stop_signal?.toUpperCase();
  if (signal === undefined || group.members.every((one) => one.service.pid !== 'host')) return signal;
  conversion.warn(
    [...at, 'stop_signal'],
    'has no effect together with "pid: host". The program gets its image’s signal.',
  );
  return undefined;
}

function hookOf(
  conversion: Conversion,
  { at, service }: Member,
  key: 'post_start' | 'pre_stop',
  hidden: HiddenWords,
): { readonly exec: { readonly command: readonly string[] } } | undefined {
  const [first, ...others] = listAt(service, key);
  if (first === undefined) return undefined;
  if (others.length > 0)
    conversion.refuse([...at, key, 1], 'a service can have one such hook. Join the commands in a script.');
  reportIgnored(
    conversion,
    [...at, key, 0],
    objectAt(first),
    'command',
    'The hook runs like the service’s own program.',
  );
  const { command } = objectAt(first);
  const place = [...at, key, 0, 'command'];
  if (typeof command === 'string')
    return { exec: { command: hidden.ofScript([place], command) ?? ['/bin/sh', '-c', command] } };
  const words = listAt(first, 'command').map(String);
  return {
    exec: {
      command:
        hidden.ofProgram(
          words.map((_, index) => [...place, index]),
          words,
        ) ?? words,
    },
  };
}
