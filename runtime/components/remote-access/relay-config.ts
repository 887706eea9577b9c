/** The files for OpenSSH's server on the relay. Pure. */
import { formatEndpoint } from '../../peers/endpoint.ts';
import { listenersOf } from './listeners.ts';

const configFile = '/etc/ssh/sshd_config.d/trivet.conf';
const keysFile = '/etc/ssh/trivet-sites';

export interface RelaySite {
  readonly listenerName: string;
  readonly publicKey: string;
}

/** @param user matches `accountPattern` */
export function formatServerConfig(user: string): string {
  return `# The relay of Trivet's addon remote-access, for OpenSSH 7.8 or later on Linux.
# Save this as trivet.conf, and run these commands as root. They install nothing if the account exists,
# because its owner would lose the shell, and they remove the file if sshd refuses it.
#   useradd --system --shell /usr/sbin/nologin --password '*' ${user} && cp trivet.conf ${configFile}
#   sshd -t || rm ${configFile}
#   systemctl try-reload-or-restart ssh || systemctl try-reload-or-restart sshd
# If your sshd has no such directory, append the file to /etc/ssh/sshd_config.
# Add no line "Port" anywhere: it would replace port 22. Trivet's manual shows how to add a port.
Match User ${user}
	# Each line of this file names the only listeners that its key may open.
	AuthorizedKeysFile ${keysFile}
	AuthorizedKeysCommand none
	TrustedUserCAKeys none
	AuthenticationMethods publickey
	PubkeyAuthentication yes
	# A site listens at a loopback address of its own, and connects to nothing.
	AllowTcpForwarding remote
	GatewayPorts clientspecified
	PermitListen 127.*:*
	PermitOpen none
	AllowStreamLocalForwarding no
	AllowAgentForwarding no
	X11Forwarding no
	PermitTunnel no
	# No shell, command or file transfer.
	MaxSessions 0
	PermitTTY no
	# The listener of a lost machine is free again after about a minute.
	ClientAliveInterval 15
	ClientAliveCountMax 3
`;
}

/**
 * Returns the lines of the relay's file of keys, and a sentence for each site that is left out. sshd uses the
 * first line with a key, so sites that share a key or listeners could take each other's place.
 */
export function formatSiteKeys(sites: readonly RelaySite[]): { text: string; faults: readonly string[] } {
  const valid = sites.filter(isValid);
  const sharing = (what: string, advice: string, keyOf: (site: RelaySite) => string) =>
    [...Map.groupBy(valid, keyOf).values()]
      .filter((group) => group.length > 1)
      .map((group) => ({ group, reason: `they have the same ${what}. ${advice}` }));
  const refused = [
    ...sites
      .filter((site) => !isValid(site))
      .map((site) => ({ group: [site], reason: 'its key or name is invalid. Check who controls the site.' })),
    ...sharing('key', `At each, run: ${replaceKeyCommand}`, ({ publicKey }) => publicKey),
    ...sharing('listeners', 'Give one of them another relay.', ({ listenerName }) =>
      formatEndpoint(listenersOf(listenerName)[0]!),
    ),
  ];
  const leftOut = new Set(refused.flatMap(({ group }) => group));
  return {
    text: valid.flatMap((site) => (leftOut.has(site) ? [] : lineOf(site))).join(''),
    faults: refused.map(
      ({ group, reason }) =>
        `Left out ${group.map(({ listenerName }) => JSON.stringify(listenerName)).join(' and ')}, because ${reason}`,
    ),
  };
}

export const replaceKeyCommand = 'kubectl delete secret -n kube-system trivet-remote-access';

/** Both texts come from the site, and must not add options or lines. */
function isValid({ listenerName, publicKey }: RelaySite): boolean {
  return (
    /^(site|cluster)\/[a-z0-9-]{1,63}$/.test(listenerName) &&
    /^ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAI[A-P][A-Za-z0-9+/]{42}$/.test(publicKey)
  );
}

function lineOf({ listenerName, publicKey }: RelaySite): string {
  const listeners = listenersOf(listenerName).map((one) => `permitlisten="${formatEndpoint(one)}"`);
  return `restrict,port-forwarding,${listeners.join(',')} ${publicKey} ${listenerName}\n`;
}
