import { render } from 'preact';
import { App } from './app';
import { placeOf } from './route';
import { giveAnswer } from './useAnswer';
import './style/base.css';
import './style/frame.css';
import './style/parts.css';
import './style/dialog.css';
import './style/overview.css';
import './style/znodes.css';
import './style/editor.css';
import './style/recipes.css';
import './style/rest.css';
import './style/screens.css';

// The server puts the overview and its sentence into the page, if all servers answer at once.
const overview = document.querySelector('main')?.dataset.overview;
if (overview) giveAnswer('overview', JSON.parse(overview));

// The browser paints that sentence first. A hidden tab paints nothing, hence the time limit.
if (overview && placeOf(location.hash).page === 'overview') {
  await new Promise(resolve => {
    requestAnimationFrame(() => setTimeout(resolve));
    setTimeout(resolve, 100);
  });
}
document.body.replaceChildren();
render(<App />, document.body);
