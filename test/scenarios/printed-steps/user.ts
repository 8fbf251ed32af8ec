/** A user who has a project and its function, and does what commands print. */
import { execFile } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { loadProject, openProjectStore } from '#fleet/project';
import { createApp, createDecider } from '#runtime/serve';
import { listen } from '#runtime/serve/node';
import { testIo } from '../../support/fake-io.ts';
import { object } from '../../support/fixtures/manifests.ts';
import { runPostern } from '../../support/run-postern.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const pod = (spec) => ({
  ...object('Pod', 'web'),
  spec: { containers: [{ name: 'web', image: 'nginx:1.29' }], ...spec },
});

const REQUESTS = {
  compliant: pod({}),
  hostNetwork: pod({ hostNetwork: true }),
  token: {
    ...object('Secret', 'login', 'default', { annotations: { 'kubernetes.io/service-account.name': 'default' } }),
    type: 'kubernetes.io/service-account-token',
  },
};

/** Matches a command that a text tells its reader to run, unlike one that it only offers or mentions. */
const INSTRUCTION =
  /(?<!To (?:get it back|end it earlier), )(?:[Rr]un|until|After that,|old one with|URLs of) `(postern [^`]+)`|(?<!undo this:\n)^ {2}(kubectl --context .+)$/gm;

/** Something that a text asks for in words, and how the user does it. */
export type Chore = readonly [asks: RegExp, run: (text: string) => Promise<unknown>];

/** Makes a project the working folder, and starts its function. In `env`, kubectl reaches the context `prod`. */
export async function createUser(env: Record<string, string>) {
  const root = resolve('.');
  const folder = join(temporaryFolder('steps'), 'admission');
  await runPostern(['init', folder]);
  process.chdir(folder);
  onTestFinished(() => process.chdir(root));
  await startFunction();

  const kubectl = (args, input = '') =>
    new Promise((done) => {
      const onEnd = (error, out, err) => done({ code: error ? 1 : 0, out, err });
      execFile('kubectl', args, { env }, onEnd)
        .stdin?.on('error', () => undefined)
        .end(input);
    });

  const user = {
    root,
    chores: [] as Chore[],
    /** Each command, with what it has printed. */
    log: '',
    apply: async (text) =>
      expect(await kubectl(['--context=prod', 'apply', '--filename=-'], text)).toMatchObject({ code: 0 }),

    async verdict(request: keyof typeof REQUESTS) {
      const args = ['--context=prod', 'create', '--dry-run=server', '--filename=-'];
      const { code, err } = await kubectl(args, JSON.stringify(REQUESTS[request]));
      if (code === 0) return 'admitted';
      return /no-host-network|long-lived-tokens/.test(err) ? 'denied' : err;
    },

    /** Runs one line, and returns all that it prints. A compliant request must pass after each. */
    async run(line: string, expectedCode = 0): Promise<string> {
      const [program, ...args] = line.split(' ');
      const { code, out, err } = await (program === 'kubectl'
        ? kubectl(args)
        : runPostern(args, { env, now: Date.now }));
      user.log += `$ ${line}\n${err}${out}`;

      expect(code, user.log).toBe(expectedCode);
      expect(await user.verdict('compliant'), user.log).toBe('admitted');
      return err + out;
    },

    /** Runs a line, then does what it asks for, and so on. Returns what the line itself has printed. */
    async follow(line: string, expectedCode = 0): Promise<string> {
      const text = await user.run(line, expectedCode);
      for (const [asks, doChore] of user.chores) if (asks.test(text)) await doChore(text);

      const commands = [...text.matchAll(INSTRUCTION)].map(([, ofPostern, ofKubectl]) => ofPostern ?? ofKubectl);
      for (const command of new Set(commands)) await user.follow(command);
      return text;
    },
  };
  return user;
}

async function startFunction() {
  const project = await loadProject(undefined);
  const [cert, key] = await Promise.all(['crt', 'key'].map((ending) => readFile(`.postern/tls.${ending}`, 'utf8')));
  const store = await openProjectStore(project, testIo());
  const app = createApp({ store, decider: createDecider(), log: () => undefined, refreshSeconds: 1 });

  const server = await listen(app, { host: '127.0.0.1', port: 0, tls: { cert, key } });
  onTestFinished(() => server.stop(0));
  await writeFile('postern.yaml', (await readFile('postern.yaml', 'utf8')).replace(project.url, server.url));
}
