/**
 * Keeps Trivet's rules in firewalld, now and for later starts. They are rich rules with a priority of their
 * own. It tells them from the user's rules, and lets the user's refusals come first. Forwarding needs a
 * policy.
 */
import { rmSync } from 'node:fs';
import { readTextIfPresent } from '../../../base/files/durable.ts';
import { type Machine, requireSuccess } from '../machine.ts';
import { type Entries, type Port, podPorts } from './entries.ts';

const ownRule = 'rule priority="7443"';
const policy = 'trivet';
const podLinks = 'pod+';
/** The runtime configuration, and the permanent one. */
const configurations = [[], ['--permanent']] as const;
/** The option that adds an item, by the title of its list in `--list-all-zones`. */
const addOptions = { services: 'service', ports: 'port', sources: 'source', rules: 'rich-rule' } as const;

type Zone = Readonly<Record<string, readonly string[] | undefined>>;
type Command = (...words: readonly string[]) => string;

export function isFirewalldActive(machine: Machine): boolean {
  return machine.run('systemctl', ['is-active', '--quiet', 'firewalld.service']).status === 0;
}

export function updateFirewalld(machine: Machine, entries: Entries): void {
  const command: Command = (...words) => requireSuccess(machine, 'firewall-cmd', words);
  const policies = configurations.map((scope) => command(...scope, '--get-policies').split(/\s+/));
  const [isLoaded, isStored] = policies.map((names) => names.includes(policy)) as [boolean, boolean];
  if (entries.hasPods && !(isStored && isLoaded)) {
    if (!isStored) command('--permanent', `--new-policy=${policy}`);
    for (const side of ['ingress', 'egress'])
      command('--permanent', `--policy=${policy}`, `--add-${side}-zone=ANY`);
    if (!isLoaded) reload(command);
  }
  // A zone forwards between its own interfaces. firewalld accepts the packets of node ports before this.
  const forwarded = entries.podRanges.flatMap((range) => [
    `${ownRule} ${sourceOf(range)} accept`,
    `${ownRule} ${sourceOf(range, 'NOT ')} destination address="${range}" drop`,
  ]);
  if (entries.hasPods || isLoaded) updatePolicy(command, [], forwarded);
  if (entries.hasPods) updatePolicy(command, ['--permanent'], forwarded);
  else if (isStored) deletePolicy(machine, command, ['--permanent']);
  updateZones(machine, command, entries);
}

/** Removes all rules while firewalld is stopped. */
export function removeStoredRules(machine: Machine): void {
  const command: Command = (...words) => requireSuccess(machine, 'firewall-offline-cmd', words);
  if (command('--get-policies').split(/\s+/).includes(policy)) deletePolicy(machine, command, []);
  for (const [name, zone] of readZones(command))
    updateZone(command, [`--zone=${name}`], zone, { wanted: [], hasPodLinks: false });
}

function deletePolicy(machine: Machine, command: Command, scope: readonly string[]): void {
  command(...scope, `--delete-policy=${policy}`);
  rmSync(machine.at(`/etc/firewalld/policies/${policy}.xml.old`), { force: true });
}

function updatePolicy(command: Command, scope: readonly string[], wanted: readonly string[]): void {
  const place = [...scope, `--policy=${policy}`];
  replaceRules(command, place, command(...place, '--list-rich-rules').split('\n'), wanted);
}

/** The links of pods are in the default zone. The ports are also opened in the zone of the default route. */
function updateZones(machine: Machine, command: Command, { ports, podRanges }: Entries): void {
  const usual = command('--get-default-zone').trim();
  const routes = readTextIfPresent(machine.at('/proc/net/route')) ?? '';
  const uplinks: readonly string[] = routes.match(/^\S+(?=\t0{8}\t)/gm) ?? [];
  const open = ports.map((port) => `${ownRule} ${portOf(port)} accept`);
  const ofPods = podRanges
    .filter((range) => !range.includes(':'))
    .flatMap((range) => podPorts.map((port) => `${ownRule} ${sourceOf(range)} ${portOf(port)} accept`));
  const running = readZones(command);
  for (const scope of configurations) {
    const zones = scope.length === 0 ? running : readZones(command, scope);
    const hasUsersZone = [...zones.values()].some(
      (zone) => zone.interfaces?.includes(podLinks) && !isOwn(zone),
    );
    for (const [name, zone] of zones) {
      const hasUplink = running.get(name)?.interfaces?.some((link) => uplinks.includes(link));
      const wanted = name === usual ? [...open, ...ofPods] : hasUplink ? open : [];
      updateZone(command, [...scope, `--zone=${name}`], zone, {
        wanted,
        hasPodLinks: ofPods.length > 0 && name === usual && !hasUsersZone,
      });
    }
  }
}

/** No policy applies between two interfaces that no zone names. So the default zone names those of pods. */
function updateZone(
  command: Command,
  place: readonly string[],
  zone: Zone,
  { wanted, hasPodLinks }: { readonly wanted: readonly string[]; readonly hasPodLinks: boolean },
): void {
  const isNamed = zone.interfaces?.includes(podLinks) ?? false;
  // An interface that moves to another zone may have left this one already, which is only a warning.
  if (isNamed && !hasPodLinks && isOwn(zone)) command(...place, `--remove-interface=${podLinks}`);
  replaceRules(command, place, zone.rules ?? [], wanted);
  if (hasPodLinks && !isNamed) command(...place, `--change-interface=${podLinks}`);
}

function isOwn({ rules = [] }: Zone): boolean {
  return rules.some((rule) => rule.startsWith(`${ownRule} family=`));
}

function replaceRules(
  command: Command,
  place: readonly string[],
  present: readonly string[],
  wanted: readonly string[],
): void {
  const outdated = present.filter((rule) => rule.startsWith(`${ownRule} `) && !wanted.includes(rule));
  const missing = wanted.filter((rule) => !present.includes(rule));
  if (outdated.length > 0) command(...place, ...outdated.map((rule) => `--remove-rich-rule=${rule}`));
  if (missing.length > 0) command(...place, ...missing.map((rule) => `--add-rich-rule=${rule}`));
}

/** Only a reload loads a new policy. It forgets what is not permanent, such as the bans of fail2ban. */
function reload(command: Command): void {
  const before = readZones(command);
  command('--reload');
  for (const [name, zone] of readZones(command))
    for (const [list, option] of Object.entries(addOptions)) {
      const lost = before.get(name)?.[list]?.filter((item) => !zone[list]?.includes(item)) ?? [];
      if (lost.length > 0) command(`--zone=${name}`, ...lost.map((item) => `--add-${option}=${item}`));
    }
}

function readZones(command: Command, scope: readonly string[] = []): ReadonlyMap<string, Zone> {
  const blocks = command(...scope, '--list-all-zones').split(/^(?=\S)/m);
  return new Map(
    blocks.map((block) => {
      const lists = [...block.matchAll(/^ {2}(\w+):(.*)$/gm)].map(([, title, items]) => [
        title,
        items?.match(/\S+/g) ?? [],
      ]);
      const rules = block.match(/(?<=^\s+)rule .*\S/gm) ?? [];
      return [/^\S*/.exec(block)![0], { ...Object.fromEntries(lists), rules }];
    }),
  );
}

function sourceOf(range: string, negation = ''): string {
  return `family="${range.includes(':') ? 'ipv6' : 'ipv4'}" source ${negation}address="${range}"`;
}

function portOf({ number, protocol }: Port): string {
  return `port port="${number}" protocol="${protocol}"`;
}
