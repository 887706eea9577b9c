/** The configuration of one run of ssh, and the meaning of its log. Pure. */
import { type Endpoint, formatEndpoint } from '../../peers/endpoint.ts';

export interface Login {
  /** `user` and `hostKeys` are validated settings, without quotes, `%` or line ends. */
  readonly user: string;
  readonly hostKeys: readonly string[];
  readonly privateKey: string;
}

export interface Route {
  /** The port on loopback at which the agent passes ssh on to the relay. */
  readonly uplinkPort: number;
  readonly listener: Endpoint;
  /** The port on loopback that gets the connections to the listener. */
  readonly entrancePort: number;
}

/** Why a connection to the relay has failed or ended. `detail` is '' or a part of a sentence. */
export interface Failure {
  readonly kind: 'unreachable' | 'notStarted' | 'hostKey' | 'key' | 'listener' | 'ended';
  readonly detail: string;
}

/** Returns the contents by the names that the unit and `localCommand` use. */
export function planSshFiles({ user, hostKeys, privateKey }: Login, route: Route) {
  const config = `HostName 127.0.0.1
Port ${route.uplinkPort}
User "${user}"
HostKeyAlias relay
StrictHostKeyChecking yes
GlobalKnownHostsFile /dev/null
UpdateHostKeys no
CheckHostIP no
BatchMode yes
IdentitiesOnly yes
IdentityAgent none
PreferredAuthentications publickey
SessionType none
RemoteForward ${formatEndpoint(route.listener)} 127.0.0.1:${route.entrancePort}
ExitOnForwardFailure yes
ServerAliveInterval 15
ServerAliveCountMax 3
LogLevel ERROR
LogVerbose *:ssh_confirm_remote_forward():*
`;
  return { config, key: privateKey, known_hosts: hostKeys.map((key) => `relay ${key}\n`).join('') };
}

export function isListening(log: string): boolean {
  return log.includes('remote forward success');
}

export function failureIn(log: string): Failure {
  if (log.includes('Host key verification failed'))
    return { kind: 'hostKey', detail: /SHA256:[\w+/]{43}/.exec(log)?.[0] ?? '' };
  if (log.includes('Permission denied (')) return { kind: 'key', detail: '' };
  if (log.includes('remote port forwarding failed')) return { kind: 'listener', detail: '' };
  return { kind: 'ended', detail: lastLineOf(log) };
}

/** The relay can put its own text into the log. */
export function lastLineOf(log: string): string {
  const lines = log.split(/[\r\n]+/).filter((line) => line !== '' && !line.startsWith('debug'));
  return (lines.at(-1) ?? '')
    .replace(/[^ -~]/g, '?')
    .replace(/ (by |to |from )?127\.0\.0\.1( port \d+)?|\.$/g, '')
    .slice(0, 200);
}
