/**
 * Keeps Trivet's chains in the table `filter` of iptables, where a policy DROP would stop pods. Docker sets
 * that policy. The jumps come last, so that Docker's rules and the user's still decide first.
 */
import { type Machine, requireSuccess } from '../machine.ts';
import { type Entries, podPorts } from './entries.ts';

interface Neighbours {
  /** Docker may set the policy of FORWARD later. */
  readonly hasDocker?: boolean;
  /** ufw has the entries for INPUT. */
  readonly hasUfw?: boolean;
}

/** From here on, ufw logs and refuses the packets that no rule has accepted. */
const endOfUfw = /^-A FORWARD -j ufw6?-after-logging-forward$/;

/** Returns whether the firewall needs any entries. */
export function updateIptables(machine: Machine, entries: Entries, neighbours: Neighbours = {}): boolean {
  let isNeeded = false;
  for (const program of ['iptables', 'ip6tables']) {
    const listed = machine.run(program, ['-w', '-S']);
    // The machine lacks the program, or IPv6.
    if (listed.status !== 0) continue;
    const lines = listed.output.split('\n');
    const podRanges = entries.podRanges.filter((range) => range.includes(':') === (program === 'ip6tables'));
    const run = (line: string) => requireSuccess(machine, program, ['-w', ...line.split(' ')]);
    for (const [chain, rules] of Object.entries(rulesOf({ ...entries, podRanges }))) {
      const hasPolicy = lines.includes(`-P ${chain} DROP`);
      const drops = chain === 'FORWARD' ? hasPolicy || neighbours.hasDocker : hasPolicy && !neighbours.hasUfw;
      for (const line of planChain(lines, chain, drops ? rules : [])) run(line);
      isNeeded ||= drops === true && (rules.length > 0 || entries.hasPods);
    }
  }
  return isNeeded;
}

/** Returns the rules in the words of `iptables -S`. */
function rulesOf({ ports, podRanges, tunnel }: Entries) {
  const accept = ({ protocol, number }: Entries['ports'][number]) =>
    `-p ${protocol} -m ${protocol} --dport ${number} -j ACCEPT`;
  const paths = podRanges.flatMap((range) => ['pod+', tunnel].map((link) => ({ range, link })));
  return {
    INPUT: [
      ...ports.map(accept),
      ...paths.flatMap(({ range, link }) => podPorts.map((port) => `-s ${range} -i ${link} ${accept(port)}`)),
    ],
    FORWARD: paths.flatMap(({ range, link }) => [
      `-s ${range} -i ${link} -j ACCEPT`,
      `-d ${range} -o ${link} -m conntrack --ctstate RELATED,ESTABLISHED,DNAT -j ACCEPT`,
    ]),
  };
}

/** Returns the commands that change the listed rules. Pure. */
function planChain(listed: readonly string[], builtIn: string, rules: readonly string[]): readonly string[] {
  const own = `TRIVET-${builtIn}`;
  const [creation, jump] = [`-N ${own}`, `-A ${builtIn} -j ${own}`];
  const wanted = rules.length === 0 ? [] : [creation, ...rules.map((rule) => `-A ${own} ${rule}`), jump];
  const present = listed.filter(
    (line) => line === creation || line === jump || line.startsWith(`-A ${own} `),
  );
  const chain = listed.filter((line) => line.startsWith(`-A ${builtIn} `));
  const place = chain.filter((line) => line !== jump).findIndex((line) => endOfUfw.test(line));
  const isMisplaced = (line: string): boolean => line === jump && place >= 0 && chain[place] !== jump;
  const outdated = present.filter((line) => !wanted.includes(line) || isMisplaced(line)).reverse();
  return [
    ...outdated.map((line) => line.replace(/^-A/, '-D').replace(/^-N/, '-X')),
    ...wanted
      .filter((line) => !present.includes(line) || isMisplaced(line))
      .map((line) => (line === jump && place >= 0 ? `-I ${builtIn} ${place + 1} -j ${own}` : line)),
  ];
}
