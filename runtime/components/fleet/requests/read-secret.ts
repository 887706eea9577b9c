/** Answers `trivet fleet secret`. Other Secrets stay closed, because they include the site's own keys. */
import { resources } from '../../../kubernetes/client/object-ref.ts';
import { generatedFieldsOf } from '../../manifests/apply/generated/site-values.ts';
import type { Parameters } from '../format/requests.ts';
import type { Api, Shown } from './find-objects.ts';

export async function readSecret({ client }: Api, parameters: Parameters): Promise<Shown> {
  const { name = '', namespace = 'default' } = parameters;
  const secret = await client.find({ ...resources.secrets, namespace, name });
  if (secret === null)
    throw new Error(`The namespace ${namespace} has no Secret ${name}: correct the name or -n.`);
  const keys = generatedFieldsOf(secret);
  if (keys.length === 0)
    throw new Error(`The site has not generated the Secret ${name}: name one from "secrets".`);
  const key = parameters.key ?? (keys.length === 1 ? keys[0]! : '');
  if (!keys.includes(key)) throw new Error(`Name one of the generated keys of ${name}: ${keys.join(', ')}.`);
  return { output: Buffer.from(secret.data?.[key] ?? '', 'base64').toString(), text: '' };
}
