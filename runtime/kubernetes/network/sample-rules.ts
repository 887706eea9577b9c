/** Rules with the features of nftables that a node uses, for a trial of a host. Pure. */
import { tunnelNames } from '../../base/cluster-network.ts';
import { blockingRules } from './blocking/blocking-rules.ts';
import { forwardingRules } from './boundary/forwarding-rules.ts';
import { dnsListener } from './node-network.ts';
import { rememberingChain, serviceRules } from './services/service-rules.ts';

/** They are for IPv4, because a node also works without IPv6. */
export function sampleRules(): string {
  const nodeAddress = '10.42.0.1';
  const dns = { service: '10.96.0.10', listener: dnsListener };
  return [
    serviceRules({
      family: 'ip',
      nodeAddress,
      ingressSource: '10.42.0.0',
      dns,
      tunnel: tunnelNames.current,
      managementPorts: [6443],
    }),
    rememberingChain('ip', 60),
    blockingRules([{ hosts: 'nodes', port: 7443 }], [nodeAddress]),
    forwardingRules({ tunnel: tunnelNames.current, exceptions: [], ownFamilies: [] }),
  ].join('\n');
}
