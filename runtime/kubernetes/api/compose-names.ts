/**
 * Turns the names of a Compose project into names of objects. Claims are found by these names, so they must
 * stay the same in all later versions. Pure.
 */
import { hash } from 'node:crypto';

/** Leaves room for endings, such as `-environment`, within the 63 characters of a DNS label. */
const maxCharacters = 48;

export function objectName(text: string): string {
  const words = (text.toLowerCase().match(/[a-z0-9]+/g) ?? [shortHash(text)]).join('-');
  const name = /^[a-z]/.test(words) && words !== 'kubernetes' ? words : `x-${words}`;
  return name.length <= maxCharacters
    ? name
    : `${name.slice(0, maxCharacters - 9).replace(/-$/, '')}-${shortHash(text)}`;
}

export function shortHash(text: string): string {
  return hash('sha256', text).slice(0, 8);
}

export const nameLabel = 'app.kubernetes.io/name';
/** Marks the pods that come from a Compose file. */
export const projectLabel = 'trivet/compose';

/** Kubernetes reads `$(NAME)` and `$$` in commands and variables. This keeps both as text. */
export function literal(text: string): string {
  return text.replace(/\$(?=[$(])/g, () => '$$');
}
