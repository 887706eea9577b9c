/** Checks network cards and bonds. */
import type { ReadText } from '../../../kubernetes/node/pressure/kernel-files.ts';
import type { SystemFiles } from '../../../kubernetes/node/stats/system-files.ts';
import { type Finding, judge, note } from './finding.ts';

export function checkLinks({ read, list }: SystemFiles): readonly Finding[] {
  return list('/sys/class/net')
    .toSorted()
    .flatMap((name) => {
      const entries = list(`/sys/class/net/${name}`);
      const of: ReadText = (file) => read(`/sys/class/net/${name}/${file}`);
      if (entries.includes('bonding')) return checkBond(name, of);
      return entries.includes('device') ? checkCard(name, of) : [];
    });
}

function checkBond(name: string, of: ReadText): Finding {
  const cards = of('bonding/slaves').match(/\S+/g) ?? [];
  const up = cards.filter((card) => of(`lower_${card}/bonding_slave/mii_status`) === 'up').length;
  const facts = `${name} (${of('bonding/mode').split(' ')[0]}): ${up} of ${cards.length} links up, MTU ${of('mtu')}`;
  return judge('link', facts, up < Math.max(2, cards.length) && 'check the cables and network.bonds');
}

function checkCard(name: string, of: ReadText): Finding {
  const card = `${name} (${/^DRIVER=(.*)/m.exec(of('device/uevent'))?.[1] ?? 'unknown driver'})`;
  if (of('carrier') !== '1') return note('link', `${card}: not connected`);
  const speed = Number(of('speed'));
  const isHalf = of('duplex') === 'half';
  const facts = `${card}: ${speed > 0 ? `${speed} Mbit/s` : 'speed unknown'}${isHalf ? ', half duplex' : ''}, MTU ${of('mtu')}`;
  return judge(
    'link',
    facts,
    (isHalf || (speed > 0 && speed < 1000)) && 'this is slow: check the cable and the switch',
  );
}
