/** The description of the addon `remote-access`. */
import type { AddonDescription } from './description.ts';

const keyTypes = 'ssh-ed25519|ssh-rsa|ecdsa-sha2-nistp(?:256|384|521)';
const hostKey = `(?:${keyTypes}) AAAA[A-Za-z0-9+/]{60,}={0,2}`;
/** A line of a `.pub` file has a comment after the key. A line of `ssh-keyscan` has a host before it. */
const hostKeyLine = new RegExp(`^(?:\\S+ )?(${hostKey})(?: .*)?$`);
const relayPattern = /^(?:[a-z0-9][a-z0-9.-]{0,252}|\[[0-9a-f:.]+\])(?::([1-9]\d{0,4}))?$/i;

/** An account on the relay. The name goes into the configurations of ssh and sshd, so it needs no quotes. */
export const accountPattern = /^[a-z_][a-z0-9_-]{0,31}$/;
export const accountRule = 'must be the name of an account, in lower case, such as trivet-relay';

export const remoteAccess = {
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
} satisfies AddonDescription;

export function isRelay(text: string): boolean {
  return relayPattern.test(text) && URL.canParse(`https://${text}`);
}

/** Returns the text itself if a line is no key, so that validation refuses it. */
function keysIn(text: string): readonly string[] {
  const lines = text.split('\n').map((line) => line.trim());
  const keys = lines.filter((line) => /^[^#]/.test(line)).map((line) => hostKeyLine.exec(line)?.[1]);
  return keys.length > 0 && keys.every((key) => key !== undefined) ? keys : [text];
}
