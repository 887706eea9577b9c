import t from 'tap';
import { newDirectory, ownedByRoot, place, walk } from '../../../base/file-tree/file-tree.ts';
import { Project } from '../../secrets/project.ts';
import { removeLogins, surveyContext } from './private-context.ts';

const core = '[core]\n\trepositoryformatversion = 0\n';
const remote = (url: string) => `[remote "origin"]\n\turl = ${url}\n`;
const [npmrc, example] = ['//registry.example/:_authToken=abcd1234\n', 'DB_PASSWORD=example\n'];
const variables = `${example}API_TOKEN=the-real-one\n`;

/** Returns the files that stay in an image which an engine has made with these steps. */
async function keptFiles(steps: string, files: Readonly<Record<string, string>>): Promise<string[]> {
  const root = newDirectory();
  for (const [name, text] of Object.entries(files))
    place(root, name, { kind: 'file', ownership: ownedByRoot(0o644), content: { bytes: Buffer.from(text) } });
  const build = { context, dockerfileInline: `FROM scratch\n${steps}\n` };
  await removeLogins(root, surveyContext(build, new Project(context)));
  return [...walk(root)].flatMap(({ path, node }) => (node.kind === 'file' ? path : []));
}

const context = t.testdir({
  '.git': { config: core + remote('https://git.example/shop') },
  '.npmrc': npmrc,
  '.env': variables,
  '.env.example': example,
});

t.test('removeLogins removes a login that a step has changed', async (t) => {
  const changed = {
    'app/.git/config': `${core}\thooksPath = .husky/_\n${remote('https://git.example/shop')}`,
    'app/.npmrc': `${npmrc}fund=false\n`,
    'app/.env': `${variables}MODE=production\n`,
  };
  t.strictSame(await keptFiles('COPY . /app', changed), []);
});

t.test('removeLogins keeps files of the same name that the steps have made', async (t) => {
  const own = { 'app/.env': example, 'tool/.git/config': core + remote('https://git.example/tool') };
  t.strictSame(await keptFiles('COPY . /app', own), Object.keys(own));
});

t.test('only the source of COPY or ADD asks for an env file', async (t) => {
  const cases = {
    'COPY . .\nRUN test -f .env || cp .env.example .env': [],
    'COPY . .\nCOPY .env.example .env': [],
    'COPY package.json \\\n  .env ./': ['.env'],
    'ADD [".env", "/"]': ['.env'],
  };
  for (const [steps, kept] of Object.entries(cases))
    t.strictSame(await keptFiles(steps, { '.env': variables }), kept, steps);
});
