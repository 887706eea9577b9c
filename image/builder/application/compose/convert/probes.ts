/** Decides when a service counts as ready. As in Compose, an unhealthy one is not restarted. Pure. */
import type { HiddenWords } from './hidden-words.ts';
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
export function readinessOf(
  member: Member,
  tcpPorts: readonly number[],
  hidden: HiddenWords,
): Readiness | null {
  const { healthcheck = {} } = member.service;
  if (hasHealthcheck(member)) return { probe: healthProbe(member, hidden), needsTools: false };
  if (healthcheck.disable || healthcheck.test?.[0] === 'NONE' || tcpPorts.length === 0) return null;
  const timing = { periodSeconds: 5, timeoutSeconds: 10 };
  if (tcpPorts.length === 1)
    return { probe: { tcpSocket: { port: tcpPorts[0] }, ...timing }, needsTools: false };
  // Many files publish ports that the program opens only with other settings.
  return { probe: { exec: { command: listensOnAny(tcpPorts) }, ...timing }, needsTools: true };
}

function healthProbe({ at, service }: Member, hidden: HiddenWords): object {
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
