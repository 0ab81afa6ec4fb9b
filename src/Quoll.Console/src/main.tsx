import { render } from 'preact';
import { App } from './app';
import { takePreloaded } from './useAnswer';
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

// The overview takes seconds if a server is silent. The page then starts without it.
const PATIENCE = 50;
const start = () => render(<App />, document.body);
Promise.race([takePreloaded('overview'), new Promise(resolve => setTimeout(resolve, PATIENCE))]).then(start, start);
