/**
 * `npm run generate:facts -- RELEASE DIRECTORY`: a maintainer's step for a new release (docs/changing.md).
 */
import { existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { BuildError } from '../../../base/build-error.ts';
import { readGoModel } from '../read-model.ts';
import { factsFile, formatFacts } from './facts-file.ts';

async function main([release = '', directory = '', ...rest]: readonly string[]): Promise<void> {
  const hasSources = ['api', 'apimachinery'].every((name) =>
    existsSync(path.join(directory, 'k8s.io', name)),
  );
  if (!/^1\.\d+$/.test(release) || !hasSources || rest.length > 0)
    throw new BuildError(
      'usage',
      'give a release, such as 1.36, and the directory that contains its k8s.io/api and k8s.io/apimachinery.',
    );
  const stable = (await readGoModel(directory)).filter(({ version }) => /^v\d+$/.test(version));
  writeFileSync(factsFile(release), formatFacts(stable));
  console.log(`generate:facts: wrote ${stable.length} packages to ${factsFile(release)}`);
}

try {
  await main(process.argv.slice(2));
} catch (error) {
  if (!(error instanceof BuildError)) throw error;
  console.error(`generate:facts: ${error.message}`);
  process.exitCode = error.exitCode;
}
