/** Announces a site without machines, as `sudo trivet boot` does. */
import { chownSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import t from 'tap';
import { runningDirectory } from '../../runtime/cli/clusters/running-clusters.ts';
import { operatorKeyFile, personalDirectory } from '../../runtime/cluster/operator/key-directories.ts';
import { provideOperatorKey } from '../../runtime/cluster/operator/operator-key.ts';
import { BootSite, type SiteParts } from './boot-site.ts';

const skip = process.getuid?.() !== 0 && 'changing the user needs root';
const user = 65_534;

for (const [what, keyOwner] of [
  ['keeps the key of root from the user who ran sudo', 0],
  ['lets the user who ran sudo reach the site with that user’s own key', user],
] as const)
  t.test(`BootSite ${what}`, { skip }, async (t) => {
    // The user may be unable to enter the checkout.
    const home = mkdtempSync(path.join(os.tmpdir(), 'trivet-home-'));
    t.teardown(() => rmSync(home, { recursive: true }));
    chownSync(home, user, user);
    t.capture(os, 'userInfo', () => ({ homedir: home }));
    const directory = t.testdir();
    t.intercept(process, 'env', {
      value: {
        HOME: directory,
        XDG_CONFIG_HOME: directory,
        XDG_STATE_HOME: directory,
        SUDO_UID: `${user}`,
        SUDO_GID: `${user}`,
      },
    });
    chownSync(provideOperatorKey(personalDirectory()).file, keyOwner, keyOwner);

    const parts = { lab: { machines: [], directory }, published: { apiPort: 1 }, keys: personalDirectory() };
    await using site = new BootSite(parts as unknown as SiteParts);
    await site.announce('shop');
    const hasKey = (running: string) => existsSync(path.join(running, 'shop.boot', operatorKeyFile));
    t.ok(hasKey(runningDirectory()));
    t.equal(hasKey(runningDirectory({ HOME: home })), keyOwner === user);
  });
