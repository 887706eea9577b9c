/** A fleet in one process: the operators' commands, a bucket, and machines with the addon's code for keys. */
import { cpSync, mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Test } from 'tap';
import { parse } from 'yaml';
import { Input } from '../../../../../runtime/cli/words/command.ts';
import { checkOptions } from '../../../../../runtime/cli/words/option-rules.ts';
import { servePuts } from '../../../../../runtime/components/bucket/testing/put-server.ts';
import { pathOf } from '../../../../../runtime/components/fleet/format/layout.ts';
import { configurationSchema, requestSchema } from '../../../../../runtime/components/fleet/format/orders.ts';
import { TestCluster } from '../../../../../runtime/components/fleet/testing/test-cluster.ts';
import { fleetCommand } from '../../../../cli/fleet-commands.ts';
import { type KeyOperation, keyCommands } from '../../../../cli/fleet-keys.ts';
import { readReports } from '../../../reports/read-reports.ts';
import { addSites } from '../../add-sites.ts';
import { createFleet, findSite } from '../../change-fleet.ts';
import { readFleet } from '../../fleet-directory.ts';
import { openAccess, readOrder, sealOrder } from '../../order-files.ts';
import { readSites } from '../../read-sites.ts';

/** @param makers the functions that make the directory, which may be those of a released version */
export async function openTeam(t: Test, makers = { createFleet, addSites }) {
  // An API server of the same test would erase `t.testdir`.
  const { path: root, remove } = mkdtempDisposableSync(`${tmpdir()}/team-`);
  t.teardown(remove);
  const server = await servePuts(t);
  const at = (name: string) => path.join(root, name);
  await makers.createFleet(at('owner'), { address: server.address, region: 'us-east-1', ca: '' });
  const { sites } = readSites('site,labels\noslo,region=north\nrome,', '');
  await makers.addSites(sites, { directory: at('owner'), out: at('sites') });
  const owner = new Checkout(at('owner'));
  const keyIn = (folder: string): string =>
    parse(readFileSync(at(`${folder}/site-key.yaml`), 'utf8')).stringData.siteKey;
  return {
    at,
    server,
    owner,
    keyIn,
    /** @param folder for the machines' disks */
    cluster: (site: string, folder = site) => new TestCluster(at(folder), keyIn(`sites/${site}`)),
    hire: async (name: string, role: string): Promise<Checkout> => {
      const own = new Checkout(at(name)).pull(owner);
      await owner.run(`people add ${name}`, { role, key: (await own.run('keygen')).split(' ').at(-1) });
      return own.pull(owner);
    },
  };
}

class Checkout {
  readonly directory: string;

  constructor(directory: string) {
    this.directory = directory;
    mkdirSync(directory, { recursive: true });
  }

  pull(other: Checkout, file = 'fleet.json'): this {
    cpSync(path.join(other.directory, file), path.join(this.directory, file));
    return this;
  }

  /** Returns another checkout with `fleet.json` and this key. */
  leak(key: string): Checkout {
    return new Checkout(`${this.directory}-${key}`).pull(this).pull(this, key);
  }

  async edit(fields: object): Promise<void> {
    const text = JSON.stringify({ ...(await readFleet(this.directory)), ...fields });
    writeFileSync(path.join(this.directory, 'fleet.json'), text);
  }

  async run(words: string, options: object = {}): Promise<string> {
    const [name, ...args] = words.split(' ');
    checkOptions(fleetCommand, words.split(' '), { ...options });
    const input = new Input([], { fleet: this.directory, ...options });
    return (await keyCommands[name as KeyOperation](input, args)).join('\n');
  }

  async access() {
    return await openAccess(this.directory, await readFleet(this.directory));
  }

  /** @param isChecked false for a changed program, which skips the checks on this computer */
  async send(kind: 'configuration' | 'request', number: number, { name = 'oslo', isChecked = true } = {}) {
    const access = await this.access();
    const { fleet, person, reader, bucket } = access;
    const site = findSite(fleet, name);
    if (isChecked)
      await readOrder<object>(access, kind, site, kind === 'request' ? requestSchema : configurationSchema);
    const target = { clusterId: '', machineId: '', expiresAt: 0, operator: '', force: false };
    const content =
      kind === 'request'
        ? { ...target, number, action: 'restart', reader: reader.publicKey }
        : {
            revision: number,
            labels: site.labels,
            readers: fleet.readers,
            settings: {},
            manifests: '{"items":[]}',
          };
    const role = isChecked || person.role === 'owner' ? person.role : 'publisher';
    await bucket.put(
      pathOf(kind, name),
      sealOrder({ ...access, person: { ...person, role } }, kind, site, content),
    );
  }

  /** Returns the reported revision, or why the report cannot be read. */
  async sees(name = 'oslo'): Promise<number | string> {
    const fleet = await readFleet(this.directory);
    const reading = (await readReports(this.directory, fleet, { sites: [findSite(fleet, name)] }))
      .readings[0]!;
    if (reading.kind === 'read') return reading.report.configuration?.revision ?? 0;
    return reading.kind === 'missing' ? 'missing' : reading.reason;
  }
}
