/** Links, protocols and sockets, under the names of Prometheus' node exporter. */
import { counter, gauge } from '../../../apiserver/metrics/metric-page.ts';
import type { Metric } from '../../../apiserver/metrics/metric-types.ts';
import { directions, readLinks } from '../links.ts';
import { seriesOf } from '../series.ts';
import { numberOf, rowsOf, type SystemFiles } from '../system-files.ts';

/** The kernel has hundreds of protocol counters. The usual dashboards read these. */
const protocolFields: Readonly<Record<string, readonly string[]>> = {
  IpExt: ['InOctets', 'OutOctets'],
  Icmp: ['InMsgs', 'OutMsgs', 'InErrors'],
  Tcp: ['ActiveOpens', 'PassiveOpens', 'CurrEstab', 'InSegs', 'OutSegs', 'RetransSegs', 'InErrs', 'OutRsts'],
  TcpExt: ['ListenOverflows', 'ListenDrops', 'TCPSynRetrans', 'TCPTimeouts'],
  Udp: ['InDatagrams', 'OutDatagrams', 'NoPorts', 'InErrors', 'RcvbufErrors', 'SndbufErrors'],
};
const bytesPerMegabit = 125_000;

export function networkMetrics(files: SystemFiles): readonly Metric[] {
  const tracked = (name: string) => numberOf(files.read(`/proc/sys/net/netfilter/nf_conntrack_${name}`));
  return [
    ...linkMetrics(files),
    ...bondMetrics(files),
    ...protocolMetrics(files),
    ...socketMetrics(files),
    gauge('node_nf_conntrack_entries', 'Tracked connections.', tracked('count')),
    gauge('node_nf_conntrack_entries_limit', 'Limit of tracked connections.', tracked('max')),
  ];
}

function linkMetrics(files: SystemFiles): readonly Metric[] {
  const rows = readLinks(files).ofMachine.map((link) => ({
    ...link,
    labels: { device: link.name },
    read: (file: string) => files.read(`/sys/class/net/${link.name}/${file}`).trim(),
  }));
  const metric = seriesOf('node_network', rows);
  return [
    ...directions.flatMap((way) => [
      metric(`${way}_bytes_total`, 'Bytes.', (row) => row[way].bytes),
      metric(`${way}_packets_total`, 'Packets.', (row) => row[way].packets),
      metric(`${way}_errs_total`, 'Errors.', (row) => row[way].errs),
      metric(`${way}_drop_total`, 'Dropped packets.', (row) => row[way].drop),
    ]),
    metric('up', '1 if the state of the link is "up".', ({ read }) => Number(read('operstate') === 'up')),
    metric('carrier', '1 if the link has a signal.', ({ read }) => numberOf(read('carrier'))),
    metric('carrier_changes_total', 'Changes of the signal.', ({ read }) =>
      numberOf(read('carrier_changes')),
    ),
    metric('mtu_bytes', 'Largest packet.', ({ read }) => numberOf(read('mtu'))),
    metric('speed_bytes', 'Bytes per second.', ({ read }) => {
      const megabits = Number(read('speed'));
      return megabits > 0 ? megabits * bytesPerMegabit : undefined;
    }),
  ];
}

function bondMetrics({ read }: SystemFiles): readonly Metric[] {
  const wordsIn = (file: string) => rowsOf(read(`/sys/class/net/${file}`)).flat();
  const isUp = (link: string): boolean => wordsIn(`${link}/bonding_slave/mii_status`).includes('up');
  const bonds = wordsIn('bonding_masters').map((master) => ({
    labels: { master },
    links: wordsIn(`${master}/bonding/slaves`),
  }));
  const metric = seriesOf('node_bonding', bonds);
  return [
    metric('slaves', 'Links of the bond.', ({ links }) => links.length),
    metric('active', 'Working links of the bond.', ({ links }) => links.filter(isUp).length),
  ];
}

function protocolMetrics({ read }: SystemFiles): readonly Metric[] {
  const rows = rowsOf(read('/proc/net/snmp') + read('/proc/net/netstat'));
  return Object.entries(protocolFields).flatMap(([protocol, fields]) => {
    const [names = [], values = []] = rows.filter(([first]) => first === `${protocol}:`);
    return fields.map((field) => {
      const define = field === 'CurrEstab' ? gauge : counter;
      const value = numberOf(values[names.indexOf(field)]);
      return define(`node_netstat_${protocol}_${field}`, `${field} of ${protocol}.`, value);
    });
  });
}

function socketMetrics({ read }: SystemFiles): readonly Metric[] {
  return [...read('/proc/net/sockstat').matchAll(/^(sockets|TCP|UDP): (.*)/gm)].flatMap(
    ([, kind, pairs = '']) =>
      [...pairs.matchAll(/(\w+) (\d+)/g)].map(([, field, value]) =>
        gauge(`node_sockstat_${kind}_${field}`, `${field} of ${kind} in /proc/net/sockstat.`, Number(value)),
      ),
  );
}
