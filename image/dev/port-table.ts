/** The table of ports in docs/requirements.md. */
import { addonPorts } from '../../runtime/components/needs.ts';
import { formatTable } from './tables.ts';

const systemRows = [
  ['TCP 7443', 'other machines, operators', 'enrolment, the datastore, commands with `--server`'],
  ['TCP 6443', 'kubectl, other machines, pods', 'the Kubernetes API'],
  ['TCP 10250', 'other machines, pods, Prometheus', '[metrics](monitoring.md#port-10250)'],
  ['UDP 51820', 'other machines', 'traffic between pods (WireGuard)'],
  ['UDP 5353', 'the same link', 'discovery by multicast DNS'],
  ['UDP 68, 546', 'the DHCP server', "the machine's IPv4 and IPv6 addresses, unless they are fixed"],
  ['TCP and UDP 30000 to 32767', 'clients', 'the node ports of your Services'],
];

/** Ports with the same users and purpose share a row. */
export function formatPortTable(): string {
  const sorted = addonPorts.toSorted((a, b) => a.number - b.number);
  const addonRows = [...Map.groupBy(sorted, ({ from, purpose }) => `${from} ${purpose}`).values()].map(
    (ports) => {
      const { from, purpose } = ports[0]!;
      return [`TCP ${ports.map(({ number }) => number).join(', ')}`, from, `${purpose}, if it is enabled`];
    },
  );
  return formatTable([['Port', 'From', 'For'], ...systemRows, ...addonRows]).trimEnd();
}
