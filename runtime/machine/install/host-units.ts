/** The units that only an ordinary Linux system needs. Pure. */
import type { TunnelName } from '../../base/cluster-network.ts';
import { firewallFiles } from './firewall/firewall-files.ts';
import { hostUnit, type OwnUnit } from './own-units.ts';
import { installPaths } from './paths.ts';

export interface HostNeeds {
  /** Set for a package: the configuration that was made from its recipe. */
  readonly recipeConfig?: string;
  readonly hasNetworkManager?: boolean;
  /** Set if the kernel has no WireGuard. */
  readonly userspaceTunnel?: TunnelName | undefined;
}

const firewallUnit = 'trivet-firewall.service';

const firewallService = `[Unit]
Description=Trivet's entries in the firewall
After=network.target ufw.service firewalld.service nftables.service iptables.service netfilter-persistent.service
RequiresMountsFor=${installPaths.data}
StartLimitIntervalSec=0

[Service]
Type=oneshot
ExecStart=${installPaths.program} firewall
RuntimeDirectory=trivet
RuntimeDirectoryPreserve=yes
ProtectHome=yes
`;

const firewallPath = `[Unit]
Description=Changes that concern Trivet's entries in the firewall

[Path]
PathExists=${firewallFiles.request}
PathChanged=/etc/ufw/ufw.conf
PathChanged=/etc/ufw/user.rules
PathChanged=/etc/ufw/user6.rules
PathChanged=/usr/sbin/nft
`;

export function hostUnits({ userspaceTunnel }: HostNeeds): readonly OwnUnit[] {
  const tunnel = `[Unit]
Description=Tunnel between the nodes, for a kernel without WireGuard
Before=trivet.service

[Service]
ExecStart=${installPaths.engine}/bin/wireguard-go --foreground ${userspaceTunnel}
Restart=always
RestartSec=2
CapabilityBoundingSet=CAP_NET_ADMIN
NoNewPrivileges=yes
ProtectSystem=full
ProtectHome=yes
`;
  return [
    { ...hostUnit(firewallUnit, firewallService), isTask: true },
    hostUnit('trivet-firewall.path', firewallPath),
    ...(userspaceTunnel === undefined ? [] : [hostUnit('trivet-tunnel.service', tunnel)]),
  ];
}
