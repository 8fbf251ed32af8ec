/** A setup file: removes the temporary folders of each test file. Vitest runs this hook after the file's own. */
import { afterAll } from 'vitest';
import { removeTemporaryFolders } from './temporary-folder.ts';

afterAll(removeTemporaryFolders);
