/**
 * The files of the page. In the executable, `image/builder/binary/bundle.ts` replaces this module by its
 * result.
 */
import path from 'node:path';
import { buildPage } from './build-page.ts';

export const { files } = await buildPage(path.resolve(import.meta.dirname, '../../..'));
