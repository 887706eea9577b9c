/**
 * Keeps Trivet's chains in the table `filter` of iptables, where a policy DROP would stop pods. Docker sets
 * that policy. The jumps come last, so that Docker's rules and the user's still decide first.
 */
import { type Machine, requireSuccess } from '../machine.ts';
import { type Entries, podPorts } from './entries.ts';

/**
 * @param expectsDrop whether a program will set the policy of FORWARD later
 * @returns whether the firewall needs any entries
 */
export function updateIptables(machine: Machine, entries: Entries, expectsDrop: boolean): boolean {
  let isNeeded = false;
  for (const program of ['iptables', 'ip6tables']) {
    const listed = machine.run(program, ['-w', '-S']);
    // The machine lacks the program, or IPv6.
    if (listed.status !== 0) continue;
    const lines = listed.output.split('\n');
    const podRanges = entries.podRanges.filter((range) => range.includes(':') === (program === 'ip6tables'));
    const run = (line: string) => requireSuccess(machine, program, ['-w', ...line.split(' ')]);
    for (const [chain, rules] of Object.entries(rulesOf({ ...entries, podRanges }))) {
      const drops = lines.includes(`-P ${chain} DROP`) || (chain === 'FORWARD' && expectsDrop);
      for (const line of planChain(lines, chain, drops ? rules : [])) run(line);
      isNeeded ||= drops && rules.length > 0;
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
  const outdated = present.filter((line) => !wanted.includes(line)).reverse();
  return [
    ...outdated.map((line) => line.replace(/^-A/, '-D').replace(/^-N/, '-X')),
    ...wanted.filter((line) => !present.includes(line)),
  ];
}
