/** Decides when a service counts as ready. As in Compose, an unhealthy one is usually not restarted. Pure. */

import { literal } from '../../../../../runtime/kubernetes/api/compose-names.ts';
import type { Conversion } from './conversion.ts';
import type { HiddenWords } from './hidden-words.ts';
import { hasHealthcheck, type Member, type PodGroup, sidecarsOf } from './pod-groups.ts';
import { httpsOf } from './ports.ts';
import { listensOnAny } from './scripts.ts';

/** A new pod gets no visitors until its first check has passed, so long intervals are shortened. */
const maxPeriodSeconds = 10;
/** Further ports of a service do not make it ready, so that a range keeps the probe short. */
const maxCheckedPorts = 100;
const dockerDefaults = { interval: 30, timeout: 30, retries: 3 };
/** A startup probe restarts its container after this many failures, which takes years. */
const endless = 2 ** 31 - 1;

/** Returns the TCP ports of which one should be open, for a service without a health check. */
export function checkedPorts(member: Member): readonly number[] {
  const { healthcheck, ports = [] } = member.service;
  if (hasHealthcheck(member) || healthcheck?.disable || healthcheck?.test?.[0] === 'NONE') return [];
  const published = ports.flatMap(({ protocol, target }) => (protocol === 'tcp' ? target : []));
  return [...new Set([...published.slice(0, maxCheckedPorts), ...[httpsOf(member)?.port ?? []].flat()])];
}

/** Returns the container's fields for probes. */
export function probesOf(
  conversion: Conversion,
  member: Member,
  group: PodGroup,
  hidden: HiddenWords,
): object {
  const { at, service, extension } = member;
  const health = hasHealthcheck(member) && !group.isJob ? healthProbe(member, hidden) : undefined;
  if (extension.restartUnhealthy && health === undefined)
    conversion[service.healthcheck?.disable || group.isJob ? 'refuse' : 'warn'](
      [...at, 'x-trivet', 'restartUnhealthy'],
      'it needs a service that runs all the time, and has a health check in this file or in its image.',
    );
  if (group.isJob) return {};
  const ports = checkedPorts(member);
  if (ports.length > 0) {
    hidden.needsTools = true;
    // It reads the kernel's table of sockets, because some programs count each connection as a visit.
    return {
      readinessProbe: { exec: { command: listensOnAny(ports) }, periodSeconds: 5, timeoutSeconds: 10 },
    };
  }
  const initialDelaySeconds = Math.ceil(service.healthcheck?.start_period ?? 0) || undefined;
  const patience = extension.restartUnhealthy ? { initialDelaySeconds } : { failureThreshold: endless };
  return {
    readinessProbe: health,
    livenessProbe: health && extension.restartUnhealthy ? { ...health, initialDelaySeconds } : undefined,
    startupProbe:
      health &&
      (quickStart(member, health) ??
        (sidecarsOf(group).includes(member) ? { ...health, ...patience } : undefined)),
  };
}

/** Returns the startup probe for a `start_interval`. As in Docker, it counts only with a `start_period`. */
function quickStart({ service, extension }: Member, health: ReturnType<typeof healthProbe>) {
  const { start_period: startSeconds = 0, start_interval: interval = 0 } = service.healthcheck ?? {};
  const periodSeconds = Math.ceil(interval);
  if (startSeconds === 0 || periodSeconds === 0 || periodSeconds >= health.periodSeconds) return undefined;
  const seconds = startSeconds + health.periodSeconds * health.failureThreshold;
  const failureThreshold = extension.restartUnhealthy ? Math.ceil(seconds / periodSeconds) : endless;
  return { ...health, periodSeconds, failureThreshold };
}

function healthProbe({ at, service }: Member, hidden: HiddenWords) {
  const { test: [form, ...words] = [], ...written } = service.healthcheck ?? {};
  const parts = words.map((_, index) => [...at, 'healthcheck', 'test', index + 1]);
  const script = words.join(' ');
  const command =
    form === 'CMD-SHELL'
      ? (hidden.ofScript(parts, script) ?? ['/bin/sh', '-c', script])
      : (hidden.ofProgram(parts, words) ?? words);
  const whole = (name: keyof typeof dockerDefaults) =>
    Math.ceil(Number(written[name]) || dockerDefaults[name]);
  const periodSeconds = Math.min(whole('interval'), maxPeriodSeconds);
  return {
    exec: { command: command.map(literal) },
    periodSeconds,
    timeoutSeconds: whole('timeout'),
    failureThreshold: Math.ceil((whole('retries') * whole('interval')) / periodSeconds),
  };
}
