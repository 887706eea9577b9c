/**
 * One simulation for each cloud that Trivet knows. Tests loop over this table, so they cover a new cloud
 * too.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import type { Dmi } from '../cloud.ts';
import type { CloudName } from '../clouds.ts';
import { azure } from './clouds/azure.ts';
import { digitalOcean } from './clouds/digitalocean.ts';
import { ec2 } from './clouds/ec2.ts';
import { gce } from './clouds/gce.ts';
import { hetzner } from './clouds/hetzner.ts';
import { openStack } from './clouds/openstack.ts';
import { oracle } from './clouds/oracle.ts';
import { scaleway } from './clouds/scaleway.ts';
import { vultr } from './clouds/vultr.ts';
import type { SimulatedCloud } from './simulated-cloud.ts';

export const simulatedClouds: Readonly<Record<CloudName, SimulatedCloud>> = {
  azure,
  oracle,
  hetzner,
  digitalocean: digitalOcean,
  vultr,
  scaleway,
  gce,
  openstack: openStack,
  ec2,
};

/** The firmware of a machine outside all clouds. */
export const commonMachine: Dmi = {
  sys_vendor: 'QEMU',
  product_name: 'Standard PC (Q35 + ICH9, 2009)',
  chassis_asset_tag: '',
};

/** Fills a directory like /sys/class/dmi/id. */
export function writeDmi(directory: string, dmi: Dmi): void {
  mkdirSync(directory, { recursive: true });
  for (const [field, text] of Object.entries(dmi)) writeFileSync(path.join(directory, field), `${text}\n`);
}
