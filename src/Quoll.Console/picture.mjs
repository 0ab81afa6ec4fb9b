// Takes the console's pictures for the documentation: node picture.mjs ADDRESS DIRECTORY. pictures.sh starts what is on them.
import { launch } from './browser.mjs';

const [address, directory] = process.argv.slice(2);
const browser = await launch();
const page = await browser.newPage({ viewport: { width: 1280, height: 640 }, reducedMotion: 'reduce' });
for (const [name, view, seconds] of [
  ['console', 'overview', 62],
  ['console-recipes', 'recipes/locks/report', 3],
  ['console-znodes', 'znodes/app/checkout/config', 2],
  ['console-sessions', 'sessions', 5],
  ['console-changes', 'changes', 2],
]) {
  await page.goto(`${address}/#/${view}`);
  await page.waitForTimeout(seconds * 1000);
  await page.screenshot({ path: `${directory}/${name}.png` });
}
await browser.close();
