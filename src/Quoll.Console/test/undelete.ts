// Undoes the delete of /shop in a browser, for ConsoleUndeleteTests. The arguments are the address of a console and
// the superuser's password. The output is the plan, followed by the result.
import assert from 'node:assert/strict';
import { launch } from '../browser.mjs';

const [address, password] = process.argv.slice(2) as [string, string];
const browser = await launch();
const page = await browser.newPage({ viewport: { width: 1280, height: 800 }, reducedMotion: 'reduce' });
page.setDefaultTimeout(60_000);
page.on('pageerror', error => {
  throw error;
});

try {
  await page.goto(`${address}/#/changes`);
  await page.click('tr:has-text("deleted") a[title="/lock"]');
  await page.waitForSelector('aside >> text=ephemeral, deleted');
  assert.equal(await page.locator('aside button').count(), 0, 'a lock cannot be restored');

  await page.click('nav >> text=Changes');
  await page.click('tr:has-text("deleted") a[title="/shop"]');
  await page.waitForSelector('aside >> text=Changes to 7 znodes');
  await page.waitForSelector('aside >> text=Undo delete…');

  await page.click('nav >> text=Changes');
  await page.waitForSelector('a[title="/lock"]');
  assert.equal(await page.getByText('Undo delete…').count(), 1, 'the subtree has one action');
  await page.click('text=Undo delete…');
  await page.fill('dialog [name=user]', 'super');
  await page.fill('dialog [name=password]', password);
  await page.keyboard.press('Enter');
  console.log((await page.innerText('dialog .plan')).replace(/\n+/g, '\n'));
  const [confirmation] = await Promise.all([page.waitForRequest(/undelete/), page.click('text=Restore 7 znodes')]);
  assert.match(confirmation.postData() ?? '', /"planned":"0x/, 'the confirmation names the plan that was shown');
  console.log(await page.innerText('.note:has-text("Restored")'));
} catch (error) {
  console.error(`The page shows: ${(await page.innerText('body')).replace(/\s+/g, ' ')}`);
  throw error;
} finally {
  await browser.close();
}
