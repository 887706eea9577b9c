/**
 * The source of `merge.cjs`, which is in the archive for relinking. It runs only the last step of the
 * executable's build: `mergeExecutable`.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { messageOf } from '../../../../runtime/base/message-of.ts';
import { architectureOf, isArchitectureName } from '../../../base/architecture.ts';
import { mergeExecutable } from '../static/merge.ts';
import { readNodeFacts } from '../static/node-facts.ts';

const [name = '', node = '', linked = '', application = '', output = ''] = process.argv.slice(2);

try {
  if (!isArchitectureName(name)) throw new Error(`there is no architecture "${name}"`);
  const architecture = architectureOf(name);
  const merged = mergeExecutable({
    architecture,
    facts: readNodeFacts(readFileSync(node), architecture, `Node in ${node}`),
    linked: readFileSync(linked),
    application: readFileSync(application),
  });
  writeFileSync(output, merged, { mode: 0o755 });
} catch (error) {
  process.stderr.write(`merge: ${messageOf(error)}\n`);
  process.exitCode = 1;
}
