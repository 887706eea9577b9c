/**
 * Makes the application as a blob that Node reads from its own executable (a "single executable application",
 * SEA). The blob contains the loader and the bundles. The blob does not depend on the processor, so the
 * host's Node makes it for every architecture.
 */
import { copyFile, readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { run } from '../../../base/process/run.ts';

export interface ApplicationOptions {
  /**
   * The path of a Node executable for this machine. It has the same version as the Node that will read the
   * blob.
   */
  readonly hostNode: string;
  /** Holds the bundles (`trivet.cjs` and others) and the licences. */
  readonly bundleDirectory: string;
  /** A directory that only this build uses. */
  readonly workDirectory: string;
  readonly output: string;
}

const loaderFile = path.join(import.meta.dirname, 'loader.cjs');

export async function makeApplication(options: ApplicationOptions): Promise<void> {
  const { bundleDirectory, workDirectory } = options;
  const assets = (await readdir(bundleDirectory)).sort();
  for (const name of assets) {
    await copyFile(path.join(bundleDirectory, name), path.join(workDirectory, name));
  }
  await copyFile(loaderFile, path.join(workDirectory, 'loader.cjs'));
  // Node writes the path of the main file into the blob. A relative path gives the same blob on every
  // machine.
  const configuration = {
    main: 'loader.cjs',
    output: options.output,
    disableExperimentalSEAWarning: true,
    useSnapshot: false,
    // A code cache would help only the loader; see ../README.md for the measurements.
    useCodeCache: false,
    assets: Object.fromEntries(assets.map((name) => [name, name])),
  };
  await writeFile(path.join(workDirectory, 'application.json'), JSON.stringify(configuration));
  await run(options.hostNode, ['--experimental-sea-config', 'application.json'], { cwd: workDirectory });
}
