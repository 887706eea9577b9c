/** Resolves a strict recipe with a Compose file, without pulling images. */
import type { Test } from 'tap';
import { objectAt } from '../../../../../runtime/kubernetes/api/objects/read-path.ts';
import type { ApplicationOptions } from '../../resolve-application.ts';
import { objectsOf, openProject } from '../../testing/open-project.ts';

export function openCompose(t: Test) {
  const project = openProject(t);
  const render = async (compose: string, fields = '', options: Partial<ApplicationOptions> = {}) => {
    project.write({ 'compose.yaml': compose });
    const recipe = `strict: true\n${/^compose:/m.test(fields) ? '' : 'compose: compose.yaml\n'}${fields}`;
    const resolved = await project.resolve(recipe, { architecture: null, ...options });
    const objects = objectsOf(resolved);
    const titleOf = (one: object) => `${objectAt(one).kind} ${objectAt(one, 'metadata').name}`;
    const find = (title: string) => objectAt(objects.find((one) => titleOf(one).startsWith(title)));
    const pod = (name: string) => objectAt(find(`Deployment ${name}`), 'spec', 'template', 'spec');
    return { ...resolved, objects, titles: objects.map(titleOf), find, pod };
  };
  return { ...project, render };
}
