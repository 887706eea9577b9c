/** Decides when a service counts as ready. As in Compose, an unhealthy one is not restarted. Pure. */
import type { ComposeHealthcheck } from '../load/model.ts';
import { literal } from './names.ts';
import type { Member } from './pod-groups.ts';
import { listensOnAny } from './scripts.ts';

/** A new pod gets no visitors until its first check has passed, so long intervals are shortened. */
const maxPeriodSeconds = 10;
const dockerDefaults = { interval: 30, timeout: 30, retries: 3 };

export interface Readiness {
  readonly probe: object;
  readonly needsTools: boolean;
}

export function hasHealthcheck({ service: { healthcheck } }: Member): boolean {
  return !healthcheck?.disable && /^CMD/.test(healthcheck?.test?.[0] ?? '');
}

/** @param tcpPorts the ports at which the service gets visitors */
export function readinessOf(member: Member, tcpPorts: readonly number[]): Readiness | null {
  const { healthcheck = {} } = member.service;
  if (hasHealthcheck(member)) return { probe: healthProbe(healthcheck), needsTools: false };
  if (healthcheck.disable || healthcheck.test?.[0] === 'NONE' || tcpPorts.length === 0) return null;
  const timing = { periodSeconds: 5, timeoutSeconds: 10 };
  if (tcpPorts.length === 1)
    return { probe: { tcpSocket: { port: tcpPorts[0] }, ...timing }, needsTools: false };
  // Many files publish ports that the program opens only with other settings.
  return { probe: { exec: { command: listensOnAny(tcpPorts) }, ...timing }, needsTools: true };
}

function healthProbe({ test: [form, ...words] = [], ...written }: ComposeHealthcheck): object {
  const whole = (name: keyof typeof dockerDefaults) =>
    Math.ceil(Number(written[name]) || dockerDefaults[name]);
  const periodSeconds = Math.min(whole('interval'), maxPeriodSeconds);
  return {
    exec: { command: (form === 'CMD-SHELL' ? ['/bin/sh', '-c', words.join(' ')] : words).map(literal) },
    periodSeconds,
    timeoutSeconds: whole('timeout'),
    failureThreshold: Math.ceil((whole('retries') * whole('interval')) / periodSeconds),
  };
}
