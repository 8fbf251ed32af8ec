/** The archive that osls uploads, unpacked as in Lambda's /var/task. */
import { createHash } from 'node:crypto';
import { cp, mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { unzipSync } from 'fflate';
import { packageLambda, TEMPLATE } from '../fleet/scaffold/packaged.ts';
import { cachedFolder } from './cached-folder.ts';

/** `task` is the folder with the code. The other fields are those of the template's `AWS::Lambda::Function`. */
export interface PackagedFunction {
  readonly task: string;
  readonly Handler: string;
  readonly FunctionName?: string;
  readonly MemorySize?: number;
  readonly Timeout?: number;
  readonly LoggingConfig?: { readonly LogFormat: string };
  readonly Environment?: { readonly Variables: Record<string, string> };
}

export async function unpackArchive(archive: string, task: string): Promise<void> {
  for (const [name, bytes] of Object.entries(unzipSync(await readFile(archive)))) {
    await mkdir(dirname(join(task, name)), { recursive: true });
    await writeFile(join(task, name), bytes);
  }
}

/** The function of this repository's serverless.yml. osls takes seconds, so it runs once for each content. */
export async function packagedFunction(): Promise<PackagedFunction> {
  const filesIn = async (folder) => (await readdir(folder)).map((name) => `${folder}/${name}`);
  const sources = ['serverless.yml', ...(await filesIn('deploy/clone')), ...(await filesIn('dist/lambda'))];
  const hash = createHash('sha256');
  for (const source of sources) hash.update(await readFile(source));

  const folder = await cachedFolder(resolve('node_modules/.cache/lambda', hash.digest('hex')), async (draft) => {
    for (const source of sources) await cp(source, join(draft, source));
    await packageLambda(draft, { AWS_REGION: 'eu-central-1' });
    await unpackArchive(join(draft, '.serverless/admission.zip'), join(draft, 'task'));
  });

  const { Resources } = JSON.parse(await readFile(join(folder, TEMPLATE), 'utf8'));
  return { task: join(folder, 'task'), ...Resources.AdmissionLambdaFunction.Properties };
}
