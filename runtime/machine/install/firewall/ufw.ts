/**
 * Keeps Trivet's rules in ufw. They move behind the user's refusals, so that these hold. The ports are an
 * application profile, because ufw would replace a rule of the user's for the same port.
 */
import { mkdirSync, rmSync } from 'node:fs';
import path from 'node:path';
import { readTextIfPresent, writeFileDurably } from '../../../base/files/durable.ts';
import { type Machine, requireSuccess } from '../machine.ts';
import { type Entries, podPorts, portText } from './entries.ts';

const profileFile = '/etc/ufw/applications.d/trivet';
const comment = 'trivet';
const profileRule = 'allow Trivet';

export function isUfwActive(machine: Machine): boolean {
  return /^ENABLED=yes$/m.test(readTextIfPresent(machine.at('/etc/ufw/ufw.conf')) ?? '');
}

export function updateUfw(machine: Machine, entries: Entries): void {
  const ufw = (rule: string, ...more: string[]) =>
    requireSuccess(machine, 'ufw', [...rule.split(' '), ...more]);
  const added = [...ufw('show added').matchAll(new RegExp(`^ufw (.*) comment '${comment}'$`, 'gm'))].map(
    ([, rule = '']) => rule,
  );
  const wellPlaced = hidesRefusal(machine) ? [] : added;
  const file = machine.at(profileFile);
  const profile = profileOf(entries);
  const isProfileNew = profile !== readTextIfPresent(file);
  const hasIPv6 = /^IPV6=yes$/m.test(readTextIfPresent(machine.at('/etc/default/ufw')) ?? '');
  const wanted = ufwRules({
    ...entries,
    podRanges: entries.podRanges.filter((range) => hasIPv6 || !range.includes(':')),
  });
  // ufw copies the profile's ports into the rule.
  const kept = wellPlaced.filter((rule) => wanted.includes(rule) && !(isProfileNew && rule === profileRule));
  for (const rule of added) if (!kept.includes(rule)) ufw(rule.replace(/^(route )?/, '$1delete '));
  if (profile === null) rmSync(file, { force: true });
  else if (isProfileNew) {
    mkdirSync(path.dirname(file), { recursive: true });
    writeFileDurably(file, profile, 0o644);
  }
  for (const rule of wanted) if (!kept.includes(rule)) ufw(rule, 'comment', comment);
}

/** Reads ufw's file of each family, because `ufw show added` always lists the rules for IPv6 last. */
function hidesRefusal(machine: Machine): boolean {
  const mark = `comment=${Buffer.from(comment).toString('hex')}\n`;
  return ['user.rules', 'user6.rules'].some((name) => {
    const [, ...later] = (readTextIfPresent(machine.at(`/etc/ufw/${name}`)) ?? '').split(mark);
    return later.some((text) => /^### tuple ### (route:)?(deny|reject|limit)/m.test(text));
  });
}

/**
 * Returns the rules in the words of `ufw show added`. They cannot tell a node port's packets from those that
 * a neighbour sends straight to a pod, so `iptables.ts` opens the node ports.
 */
function ufwRules({ ports, podRanges, tunnel }: Entries): readonly string[] {
  const ofPods = podRanges.flatMap((range) =>
    ['pod+', tunnel].flatMap((link) => [
      // The DNS server and the probes use only IPv4.
      ...(range.includes(':') ? [] : podPorts).map(
        ({ number, protocol }) => `allow in on ${link} from ${range} to any port ${number} proto ${protocol}`,
      ),
      `route allow in on ${link} from ${range}`,
    ]),
  );
  return [...(ports.length > 0 ? [profileRule] : []), ...ofPods];
}

function profileOf({ ports }: Entries): string | null {
  if (ports.length === 0) return null;
  return `[Trivet]\ntitle=Trivet\ndescription=The ports of this Kubernetes node. Trivet replaces this file.\nports=${ports.map(portText).join('|')}\n`;
}
