/** Declares the addon `remote-access`. */
import type { Addon } from '../declaration.ts';

const keyTypes = 'ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp(?:256|384|521)';
const hostKey = `(?:${keyTypes}) AAAA[A-Za-z0-9+/]{60,}={0,2}`;
/** A line of a `.pub` file has a comment after the key. A line of `ssh-keyscan` has a host before it. */
const hostKeyLine = new RegExp(`^(?:\\S+ )?(${hostKey})(?: .*)?$`);
const relayPattern = /^(?:[a-z0-9][a-z0-9.-]{0,252}|\[[0-9a-f:.]+\])(?::([1-9]\d{0,4}))?$/i;

/** An account on the relay. The name goes into the configurations of ssh and sshd, so it needs no quotes. */
export const accountPattern = /^[a-z_][a-z0-9_-]{0,31}$/;
export const accountRule = 'must be the name of an account, in lower case, such as trivet-relay';

export const remoteAccess = {
  name: 'remote-access',
  summary: 'Let operators reach a site behind NAT through an SSH server',
  data: 'the site’s key for the relay',
  example: 'trivet enable remote-access --set relay=relay.example.net:443 --set hostKeys=@relay.pub',
  settings: {
    relay: {
      default: '',
      meaning:
        'The SSH server, as `HOST` or `HOST:PORT`. Machines reach it through their proxy, if they have one.',
      validate: (text: string) =>
        text === '' || isRelay(text)
          ? null
          : 'must be HOST or HOST:PORT, such as relay.example.net:443, without a user or scheme',
    },
    hostKeys: {
      default: [],
      meaning: 'The public host keys of the relay. Machines refuse a server that has none of them.',
      normalise: (lines: readonly string[]) => lines.flatMap(keysIn),
      validate: (keys: readonly string[]) =>
        keys.every((key) => hostKeyLine.exec(key)?.[1] === key)
          ? null
          : 'must each be a public key such as "ssh-ed25519 AAAA…", from /etc/ssh/ssh_host_ed25519_key.pub on the relay',
    },
    user: {
      default: 'trivet-relay',
      meaning: 'The account on the relay with which all sites log in.',
      validate: (name: string) => (accountPattern.test(name) ? null : accountRule),
    },
    open: {
      default: 'on-request',
      choices: ['on-request', 'always'],
      meaning: 'When machines connect to the relay: for a limited time after a request, or always.',
    },
  },
  memory: { mebibytes: 4, remark: 'while it is open' },
  programs: { 'openssh-client': ['usr/bin/ssh'] },
  units: [
    { name: 'trivet-remote-access.path', wantedBy: 'multi-user.target', install: {} },
    // It runs the distribution's ssh.
    {
      name: 'trivet-remote-access.service',
      wantedBy: null,
      install: { changes: [['/usr/bin/busybox rm', '/bin/rm']] },
    },
  ],
  localCommand:
    'at=/run/trivet/remote-access; umask 077; while :; do until [ -e $at/start ]; do sleep 1; done; rm $at/start; /usr/bin/setpriv --bounding-set=-all --no-new-privs /usr/bin/ssh -F $at/config -i $at/key -o UserKnownHostsFile=$at/known_hosts relay 2>>$at/log; done',
  hasMethods: true,
  problems: {
    RelayUnreachable: {
      delaySeconds: 30,
      command: 'trivet addons',
      help: 'A machine cannot connect to [the relay](remote-access.md). Check its sshd, and the firewall and proxy of the site.',
    },
    RelayUntrusted: {
      command: 'trivet addons',
      help: 'The host key of [the relay](remote-access.md) is not in `hostKeys`. Add it only if the relay has a new key.',
    },
    RelayRefuses: {
      command: 'trivet addons',
      help: "[The relay](remote-access.md) refuses the site's key or listeners. Give it the site's current line.",
    },
  },
} as const satisfies Addon;

export function isRelay(text: string): boolean {
  return relayPattern.test(text) && URL.canParse(`https://${text}`);
}

/** Returns the text itself if a line is no key, so that validation refuses it. */
function keysIn(text: string): readonly string[] {
  const lines = text.split('\n').map((line) => line.trim());
  const keys = lines.filter((line) => /^[^#]/.test(line)).map((line) => hostKeyLine.exec(line)?.[1]);
  return keys.length > 0 && keys.every((key) => key !== undefined) ? keys : [text];
}
