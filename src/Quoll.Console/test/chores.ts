// An operator's chores in a browser, for ConsoleChoreTests. The argument is the address of a console. Each line of
// the input is a JSON array: the name of a chore, and the texts that its answer must have. The output is the answer.
import { createInterface } from 'node:readline';
import { launch } from '../browser.mjs';

interface Chore {
  /** At most three, from the overview. */
  clicks: [] | [string] | [string, string] | [string, string, string];
  /** The answer is in the first element that matches. */
  answer: string;
}

const menu = (title: string) => `nav a:has-text("${title}")`;

const CHORES: Record<string, Chore> = {
  holder: { clicks: [menu('Locks'), '.item:has-text("/locks/report")'], answer: '.one .answer' },
  stuck: { clicks: [menu('Locks'), '.item:has-text("/locks/copied")'], answer: '.one .answer' },
  flooder: { clicks: ['text=Busiest clients'], answer: '.load tbody tr' },
  session: { clicks: [menu('Sessions'), '[aria-label=Sessions] tbody a >> nth=0'], answer: 'aside' },
  subtree: { clicks: ['text=Largest subtrees'], answer: '[aria-label="Largest subtrees"] tbody tr' },
  watches: { clicks: ['text=Most watches', '[aria-label="Most watches"] tbody a >> nth=0'], answer: 'aside' },
  undo: {
    clicks: [
      menu('Changes'),
      'tr:has-text("/app/config") .compare >> nth=0',
      '.viewer:has-text("/app/config") >> text=Restore…',
    ],
    answer: 'dialog .command',
  },
  undelete: { clicks: [menu('Changes'), 'tr:has-text("/app") .undo >> nth=0'], answer: 'dialog .command' },
  restart: { clicks: [menu('Servers')], answer: '.restart code' },
  overview: { clicks: [], answer: 'main' },
  stale: { clicks: [menu('Locks')], answer: '.band' },
};

const browser = await launch();
const page = await browser.newPage({ viewport: { width: 1440, height: 900 }, reducedMotion: 'reduce' });
page.setDefaultTimeout(60_000);
page.on('pageerror', error => {
  throw error;
});

async function perform({ clicks, answer }: Chore, expected: string[]) {
  await page.goto(process.argv[2]!);
  for (const target of clicks) await page.click(target);
  return expected.reduce((found, hasText) => found.filter({ hasText }), page.locator(answer).first()).innerText();
}

try {
  for await (const line of createInterface(process.stdin)) {
    const [name, ...expected] = JSON.parse(line) as [string, ...string[]];
    console.log((await perform(CHORES[name]!, expected)).replace(/\s+/g, ' '));
  }
} catch (error) {
  console.error(`The page shows: ${(await page.innerText('body')).replace(/\s+/g, ' ')}`);
  throw error;
} finally {
  await browser.close();
}
